#include "common/client/raw_scanner.h"

#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"

namespace tinykv {

RawScanner::RawScanner(RawClient& client, RawScannerOptions options)
    : client_(client), options_(std::move(options)) {
  TKV_CHECK(options_.page_pairs_max > 0);
}

absl::StatusOr<std::vector<KeyValue>> RawScanner::Next() {
  if (done_) return std::vector<KeyValue>();
  const auto read = [this] {
    return client_.ScanUntil(options_.start, options_.end, options_.page_pairs_max,
                             options_.column_family);
  };
  auto page = read();
  while (absl::IsResourceExhausted(page.status()) && options_.page_pairs_max > 1) {
    // The page exceeds the limit for a message, so read fewer pairs.
    options_.page_pairs_max /= 2;
    page = read();
  }
  if (!page.ok()) return page;
  size_t beyond = 0;
  if (!options_.end.empty()) {
    beyond = std::erase_if(*page, [&](const KeyValue& pair) { return pair.key >= options_.end; });
  }
  done_ = beyond > 0 || page->empty();
  if (!done_) options_.start = page->back().key + '\0';  // the smallest key after the last one
  return page;
}

}  // namespace tinykv
