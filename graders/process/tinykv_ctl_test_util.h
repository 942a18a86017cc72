// TinyKvCtl is a fixture for tests that run the program tinykv-ctl with a toy store, as a shell
// would.
#pragma once

#include <gtest/gtest.h>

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
#include "graders/process/child_process.h"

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
    WriteFile(Path("err"), "");
    arguments.insert(arguments.begin(), ProgramPath("tinykv-ctl"));
    std::vector<std::string> environment;
    if (folder_.empty()) environment.push_back(Concat("TINYKV_ADDRESS=", store_.address()));
    const auto child = ChildProcess::StartWith({.input_file = Path("in"),
                                                .output_file = Path("out"),
                                                .error_file = Path("err"),
                                                .folder = folder_,
                                                .environment = environment},
                                               arguments);
    const int status = child.value()->Wait();
    EXPECT_GE(status, 0);
    return {status, ReadFile(Path("out")), ReadFile(Path("err"))};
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
