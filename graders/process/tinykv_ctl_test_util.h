// TinyKvCtl is a fixture for tests that run the program tinykv-ctl with a toy store, as a shell
// would.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>

#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "common/base/strings.h"
#include "common/env/temporary_directory.h"
#include "graders/fakes/toy_store.h"

namespace tinykv::ctl {

using Json = nlohmann::ordered_json;

struct Result {
  int exit = -1;
  std::string out;
  std::string err;
};

inline std::string ReadFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

inline void WriteFile(const std::string& path, std::string_view bytes) {
  std::ofstream(path, std::ios::binary) << bytes;
}

class TinyKvCtl : public testing::Test {
 protected:
  // Runs the program until it ends. Its streams are files, so it sees no terminal.
  Result Run(std::vector<std::string> arguments, std::string_view in = "") {
    WriteFile(Path("in"), in);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 0, Path("in").c_str(), O_RDONLY, 0);
    const int create = O_WRONLY | O_CREAT | O_TRUNC;
    posix_spawn_file_actions_addopen(&actions, 1, Path("out").c_str(), create, 0600);
    posix_spawn_file_actions_addopen(&actions, 2, Path("err").c_str(), create, 0600);
    if (!folder_.empty()) posix_spawn_file_actions_addchdir_np(&actions, folder_.c_str());

    arguments.insert(arguments.begin(), TINYKV_CTL);
    std::vector<char*> argv;
    argv.reserve(arguments.size() + 1);
    for (std::string& argument : arguments) argv.push_back(argument.data());
    argv.push_back(nullptr);
    std::string address = Concat("TINYKV_ADDRESS=", store_.address());
    char* environment[] = {folder_.empty() ? address.data() : nullptr, nullptr};
    pid_t child = 0;
    EXPECT_EQ(posix_spawn(&child, TINYKV_CTL, &actions, nullptr, argv.data(), environment), 0);
    posix_spawn_file_actions_destroy(&actions);
    int status = 0;
    EXPECT_EQ(waitpid(child, &status, 0), child);
    EXPECT_TRUE(WIFEXITED(status));
    return {WEXITSTATUS(status), ReadFile(Path("out")), ReadFile(Path("err"))};
  }

  std::string Path(const std::string& name) const { return Concat(directory_.path(), "/", name); }

  TemporaryDirectory directory_;
  std::string folder_;  // If not empty, the program starts here, without TINYKV_ADDRESS.
  ToyStore store_;
};

// Returns the status that a store reports. Its peer of region 1 has applied `applied` of ten
// entries.
inline kvrpcpb::StoreStatusResponse StatusOf(uint64_t store_id, const std::string& role,
                                             uint64_t term, uint64_t applied) {
  kvrpcpb::StoreStatusResponse status;
  status.set_cluster_id(1);
  status.set_store_id(store_id);
  kvrpcpb::PeerStatus* peer = status.add_peers();
  peer->mutable_region()->set_id(1);
  peer->mutable_region()->mutable_region_epoch()->set_conf_ver(1);
  peer->mutable_region()->mutable_region_epoch()->set_version(2);
  peer->mutable_region()->set_end_key("m");
  peer->set_role(role);
  peer->set_term(term);
  peer->set_first_index(3);
  peer->set_last_index(10);
  peer->set_committed(10);
  peer->set_applied(applied);
  return status;
}

inline void AddStore(kvrpcpb::StoreStatusResponse& status, uint64_t id,
                     const std::string& address) {
  metapb::Store* store = status.add_stores();
  store->set_id(id);
  store->set_address(address);
}

// Parses one JSON object per line. Fails if a line is not JSON in valid UTF-8.
inline std::vector<Json> ParseJsonLines(const std::string& text) {
  std::vector<Json> objects;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) objects.push_back(Json::parse(line));
  return objects;
}

}  // namespace tinykv::ctl
