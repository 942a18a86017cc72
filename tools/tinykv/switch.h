// These functions switch bugs on at run time, so that one build contains all of them.
//
// `./tinykv checkoff` and `./tinykv mutants` put their calls into a copy of the tree. The variable
// TINYKV_MUTANT has the numbers of the mutants that are on, separated by spaces. If
// TINYKV_MUTANT_MAP names a file, the program sets byte n of it whenever mutant n would have
// changed something.
#pragma once
#pragma GCC system_header  // The templates compare signed with unsigned literals.
// These hold for the rest of the file, where mutants make such mistakes on purpose.
#pragma GCC diagnostic ignored "-Wimplicit-fallthrough"
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"
#pragma GCC diagnostic ignored "-Wnarrowing"
#pragma GCC diagnostic ignored "-Wreturn-type"
#pragma GCC diagnostic ignored "-Wsign-compare"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <type_traits>
#include <utility>

namespace tinykv::mutant {

// Returns a table that says for each number whether TINYKV_MUTANT has it.
inline const bool* ReadActive() {
  constexpr long kMutantsMax = 1 << 20;
  static bool active[kMutantsMax];
  char* end = nullptr;
  for (const char* text = std::getenv("TINYKV_MUTANT"); text != nullptr; text = end) {
    const long number = std::strtol(text, &end, 10);
    if (end == text) break;
    if (number >= kMutantsMax) std::abort();
    if (number >= 0) active[number] = true;
  }
  return active;
}

// The map is shared with the file, so it is complete even if the process is killed.
inline char* OpenMap() {
  const char* path = std::getenv("TINYKV_MUTANT_MAP");
  if (path == nullptr) return nullptr;
  const int file = open(path, O_RDWR);
  void* map = mmap(nullptr, lseek(file, 0, SEEK_END), PROT_WRITE, MAP_SHARED, file, 0);
  if (map == MAP_FAILED) std::abort();
  close(file);
  return static_cast<char*>(map);
}

// Returns whether mutant `n` is on. It changes something only if `matters`.
inline bool IsOn(int n, bool matters = true) {
  static char* const map = OpenMap();
  static const bool* const active = ReadActive();
  if (!matters) return false;
  if (map != nullptr) std::atomic_ref(map[n]).store(1, std::memory_order_relaxed);
  return active[n];
}

template <typename T>
bool Force(int n, bool forced, const T& condition) {
  const bool value = static_cast<bool>(condition);
  return IsOn(n, value != forced) ? forced : value;
}

// Mutant n makes a condition true, and mutant n + 1 makes it false.
template <typename T>
bool Branch(int n, const T& condition) {
  const bool value = static_cast<bool>(condition);
  return IsOn(value ? n + 1 : n) ? !value : value;
}

// Mutant n skips a loop, and mutant n + 1 ends it after one turn.
inline bool Stops(int n, long turn) { return turn < 2 && IsOn(n + turn); }

// Mutant n of these two changes the result for equal values. Mutant `as_signed`, unless it is -1,
// compares the values as signed numbers.
template <typename A, typename B>
bool Less(int n, int as_signed, bool or_equal, const A& a, const B& b) {
  if constexpr (std::is_integral_v<A> && std::is_integral_v<B>) {
    const bool differs = (static_cast<int64_t>(a) < static_cast<int64_t>(b)) != (a < b);
    if (as_signed >= 0 && IsOn(as_signed, differs)) return !(a < b);
  }
  return a < b || (!(b < a) && or_equal != IsOn(n));
}

template <typename A, typename B>
bool Greater(int n, int as_signed, bool or_equal, const A& a, const B& b) {
  return Less(n, as_signed, or_equal, b, a);
}

// The mutant reads a byte as a char with a sign.
template <typename T>
int SignedByte(int n, T value) {
  const auto byte = static_cast<uint8_t>(value);
  return IsOn(n, byte > 127) ? byte - 256 : byte;
}

// The mutant keeps only the lowest `bits` of a value, as a narrower type would.
inline uint64_t Narrow(int n, int bits, uint64_t value) {
  const uint64_t low = value & ((uint64_t{1} << bits) - 1);
  return IsOn(n, low != value) ? low : value;
}

template <typename T>
T PlusOne(int n, T constant) {
  return IsOn(n) ? constant + 1 : constant;
}

// The mutants of these two leave out the right operand.
template <typename A, typename B>
auto Plus(int n, const A& a, const B& b) -> decltype(a + b) {
  return IsOn(n, a + b != a) ? a : a + b;
}

template <typename A, typename B>
auto Minus(int n, const A& a, const B& b) -> decltype(a - b) {
  if constexpr (std::is_convertible_v<A, decltype(a - b)>) {
    return IsOn(n, a - b != a) ? a : a - b;
  } else {
    return IsOn(n, a != b) ? 0 : a - b;  // The distance of two iterators becomes 0.
  }
}

// Mutant n returns the first argument, and mutant n + 1 the second.
template <typename T>
T Min(int n, const T& a, const T& b) {
  return IsOn(n, b < a) ? a : (IsOn(n + 1, a < b) || b < a ? b : a);
}

template <typename T>
T Max(int n, const T& a, const T& b) {
  return IsOn(n, a < b) ? a : (IsOn(n + 1, b < a) || a < b ? b : a);
}

// The mutants of these two give a field the empty value of its type.
template <typename T>
const T& Blank(int n, const T& value) {
  static const T kEmpty{};
  if constexpr (std::is_scalar_v<T>) return IsOn(n, value != kEmpty) ? kEmpty : value;
  return IsOn(n) ? kEmpty : value;
}

template <typename T>
  requires std::is_class_v<T> && (!std::is_const_v<T>)
T Blank(int n, T&& value) {
  return IsOn(n) ? T{} : std::move(value);
}

template <typename Result, typename... Arguments>
auto* Blank(int n, Result (&function)(Arguments...)) {
  return IsOn(n) ? nullptr : &function;
}

template <typename Status>
Status Ignore(int n, Status status) {
  return IsOn(n, !status.ok()) ? Status() : std::move(status);
}

}  // namespace tinykv::mutant
