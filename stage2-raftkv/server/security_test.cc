// These tests run real stores with TLS, with a secret, and with ports for other stores.
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "common/base/address.h"
#include "common/base/text_test_util.h"
#include "common/security/certificates_test_util.h"
#include "common/transport/store_identity.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

using SharedCredentials = std::shared_ptr<const Credentials>;

class SecureStores : public Stage2Server {
 protected:
  Flags WithTls(Flags flags) const {
    flags.merge(Flags{{"--cluster.new", "true"},
                      {"--security.ca", store_.ca},
                      {"--security.certificate", store_.certificate},
                      {"--security.key", store_.key},
                      {"--security.store-names", "store"}});
    return flags;
  }
  void StartAloneWithTls(Flags flags = {}) {
    flags["--cluster.stores"] = "1=" + places_[1].address;
    Start(1, WithTls(std::move(flags)));
    ASSERT_TRUE(Eventually([&] { return Puts(*Credentials::Load(store_)); }));
  }

  // Returns whether a new client can write.
  bool Puts(const SharedCredentials& credentials) const {
    const ClientOptions options = {
        .address = Addresses(), .credentials = credentials, .deadline = std::chrono::seconds(1)};
    return (*RawClient::Open(options))->Put("k", "v").ok();
  }

  // Returns the HTTP status of /status at store 1, or 0 if there is no answer.
  int HttpsStatus(const TlsFiles& files, const std::string& password = "") const {
    httplib::SSLClient client("127.0.0.1", places_.at(1).status_port, files.certificate, files.key);
    client.set_ca_cert_path(files.ca);
    if (!password.empty()) client.set_basic_auth("ann", password);
    const auto answer = client.Get("/status");
    return answer ? answer->status : 0;
  }

  // Opens a Raft stream that claims to come from store 2, and returns how it ends.
  static grpc::StatusCode RaftStreamTo(const std::string& address,
                                       const SharedCredentials& credentials) {
    const auto stub = tinykvpb::TinyKv::NewStub(
        Credentials::MakeChannel(credentials.get(), address, grpc::ChannelArguments()));
    grpc::ClientContext context;
    AddIdentity({.cluster_id = 1, .store_id = 2}, 1, context);
    context.set_wait_for_ready(true);
    raft_serverpb::Done done;
    const auto stream = stub->Raft(&context, &done);
    stream->WritesDone();
    return stream->Finish().error_code();
  }

  const TestAuthority authority_;
  const TlsFiles store_ = authority_.Issue("store");
  const TlsFiles ann_ = authority_.Issue("ann");
};

TEST_F(SecureStores, ReplicateOverTlsAndRefuseStrangers) {
  for (const auto& [store, place] : places_) {
    Start(store, WithTls({{"--security.client-names", "ann, carl"}}));
  }
  ASSERT_TRUE(Eventually([&] { return Puts(*Credentials::Load(ann_)); }));
  EXPECT_TRUE(Eventually([&] { return HttpsStatus(ann_) == 200; }));

  const TestAuthority other;
  const TlsFiles forged = other.Issue("ann");
  EXPECT_FALSE(Puts(nullptr));
  EXPECT_TRUE(StatusOf(1).is_null());
  for (const TlsFiles& wrong : {TlsFiles{.ca = ann_.ca}, authority_.Issue("bob"),
                                TlsFiles{ann_.ca, forged.certificate, forged.key},
                                TlsFiles{other.ca(), ann_.certificate, ann_.key}}) {
    EXPECT_FALSE(Puts(*Credentials::Load(wrong))) << wrong.certificate;
    EXPECT_NE(HttpsStatus(wrong), 200) << wrong.certificate;
  }
  EXPECT_EQ(RaftStreamTo(places_[1].address, *Credentials::Load(ann_)),
            grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(RaftStreamTo(places_[1].address, *Credentials::Load(store_)), grpc::StatusCode::OK);
}

TEST_F(SecureStores, AreRefusedByClientsIfTheirCertificateIsForAnotherHost) {
  StartAloneWithTls();
  const ClientOptions options = {
      .address = Concat("localhost:", ParseAddress(places_[1].address)->port),
      .credentials = *Credentials::Load(ann_),
      .deadline = std::chrono::seconds(1)};
  EXPECT_FALSE((*RawClient::Open(options))->Put("k", "v").ok());
}

TEST_F(SecureStores, CloseIdleConnections) {
  StartAloneWithTls({{"--limits.idle-time", "1s"}});
  const SharedCredentials credentials = *Credentials::Load(ann_);
  const auto channel =
      Credentials::MakeChannel(credentials.get(), places_[1].address, grpc::ChannelArguments());
  const auto deadline = std::chrono::system_clock::now() + std::chrono::seconds(30);
  ASSERT_TRUE(channel->WaitForConnected(deadline));
  EXPECT_TRUE(channel->WaitForStateChange(GRPC_CHANNEL_READY, deadline));
}

TEST_F(SecureStores, UseRenewedCertificatesWithoutARestart) {
  StartAloneWithTls();
  const SharedCredentials early = *Credentials::Load(ann_);
  const TestAuthority next;
  const auto install = [&](const std::string& path, const std::string& name) {
    authority_.Write(name, *ReadFile(PosixFileSystem(), path));
  };
  install(next.ca(), "ca.crt");
  for (const std::string name : {"store", "ann"}) {
    const TlsFiles renewed = next.Issue(name);
    install(renewed.certificate, name + ".crt");
    install(renewed.key, name + ".key");
  }
  const TlsFiles bob = next.Issue("bob");
  EXPECT_TRUE(Eventually([&] { return Puts(*Credentials::Load(bob)); }));
  EXPECT_TRUE(Eventually([&] { return HttpsStatus(bob) == 200; }));
  EXPECT_TRUE(Eventually([&] { return Puts(early); }));
}

TEST_F(SecureStores, KeepTheOldPairWhileTheKeyDoesNotMatchTheCertificate) {
  StartAloneWithTls();
  const TlsFiles renewed = authority_.Issue("renewed");
  authority_.Write("store.key", *ReadFile(PosixFileSystem(), renewed.key));
  EXPECT_TRUE(Eventually([&] { return Contains(running_.at(1)->Errors(), "does not belong"); }));
  // Wait until a watcher in gRPC would also have read the files.
  const Duration later = SystemClock().Now() + 2 * std::chrono::seconds(kReloadSeconds);
  EXPECT_TRUE(Eventually([&] {
    const bool is_late = SystemClock().Now() > later;
    return Puts(*Credentials::Load(ann_)) && is_late;
  }));
}

TEST_F(SecureStores, CheckTokensAndNoticeChangesOfTheUsers) {
  const std::string token = "0123456789abcdef";
  const std::string hash = "9f9f5111f7b27a781f1f1ddde5ebc2dd2b796bfc7365c9c28b548e564176929f";
  StartAloneWithTls({{"--security.require-client-certificate", "false"},
                     {"--security.users-file", authority_.Write("users", "ann write " + hash)}});
  const TlsFiles no_certificate = {.ca = authority_.ca()};
  const SharedCredentials ann = *Credentials::Load(no_certificate, authority_.Write("ann", token));
  EXPECT_TRUE(Eventually([&] { return Puts(ann); }));
  EXPECT_FALSE(Puts(*Credentials::Load(no_certificate)));
  EXPECT_EQ(HttpsStatus(no_certificate, token), 200);
  EXPECT_EQ(HttpsStatus(no_certificate, token + "x"), 401);
  EXPECT_EQ(HttpsStatus(no_certificate), 401);

  authority_.Write("users", "ann reed " + hash);
  EXPECT_TRUE(Eventually([&] { return Contains(running_.at(1)->Errors(), "users: line 1"); }));
  EXPECT_TRUE(Eventually([&] { return Puts(ann); }));
  authority_.Write("users", "ann read " + hash);
  const auto client =
      *RawClient::Open({.address = places_[1].address, .credentials = ann, .deadline = kTimeout});
  EXPECT_TRUE(Eventually([&] { return absl::IsPermissionDenied(client->Put("k", "v")); }));
  EXPECT_TRUE(client->Get("k").ok());
}

TEST_F(SecureStores, TalkOnlyToStoresWithTheSameSecret) {
  const std::string secret = authority_.Write("secret", "0123456789abcdef\n");
  const std::string wrong = authority_.Write("wrong", "0123456789abcdeF\n");
  for (const auto& [store, place] : places_) {
    Start(store,
          {{"--cluster.new", "true"}, {"--security.secret-file", store < 3 ? secret : wrong}});
  }
  ASSERT_TRUE(Eventually([&] { return Puts(nullptr); }));
  EXPECT_TRUE(Eventually([&] { return Contains(running_.at(3)->Errors(), "only stores may"); }));
  EXPECT_EQ(StatusOf(3)["regions"][0]["leader_store"], 0);
  EXPECT_EQ(RaftStreamTo(places_[1].address, nullptr), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(RaftStreamTo(places_[1].address, *Credentials::Load({}, secret)), grpc::StatusCode::OK);
}

TEST_F(SecureStores, SendMessagesAndSnapshotsToAPortOfTheirOwn) {
  const Flags flags = {
      {"--cluster.new", "true"}, {"--cluster.listen", Local(0)}, {"--raft.log-entries-max", "10"}};
  for (const auto& [store, place] : places_) Start(store, flags);
  ASSERT_TRUE(PutsAtLeader("k", "v"));
  ASSERT_TRUE(CatchesUp(1));
  const std::string for_stores = StatusOf(1)["cluster_address"];
  EXPECT_EQ(RaftStreamTo(for_stores, nullptr), grpc::StatusCode::OK);
  EXPECT_EQ(RaftStreamTo(places_[1].address, nullptr), grpc::StatusCode::FAILED_PRECONDITION);
  const auto client = *RawClient::Open({.address = for_stores, .deadline = kTimeout});
  EXPECT_TRUE(absl::IsUnimplemented(client->Get("k").status()));

  // The store comes back with another port, and needs a snapshot.
  ASSERT_TRUE(CatchesUp(3));
  const uint64_t last = StatusOf(3)["regions"][0]["last_index"];
  End(3, SIGKILL);
  ASSERT_TRUE(Eventually([&] {
    return Puts(nullptr) && StatusOf(1)["regions"][0]["first_index"] > last + 10 &&
           StatusOf(2)["regions"][0]["first_index"] > last + 10;
  }));
  Start(3, flags);
  EXPECT_TRUE(CatchesUp(3));
}

TEST_F(SecureStores, RefuseToListenBeyondLoopbackWithoutProtection) {
  for (const char* flag : {"--listen", "--status-listen", "--cluster.listen"}) {
    Start(1, {{flag, "0.0.0.0:0"}});
    EXPECT_EQ(running_.at(1)->End(0), 2);
    EXPECT_TRUE(Contains(running_.at(1)->Errors(), "or start it with --insecure")) << flag;
  }
  StoreProcess check({"--listen", "0.0.0.0:0", "--insecure", "--cluster.store-id", "1",
                      "--cluster.stores", stores_, "--check-config"},
                     DataOf(1) + ".errors");
  EXPECT_EQ(check.End(0), 0) << check.Errors();
}

TEST_F(SecureStores, ChooseARandomClusterIdAndKeepIt) {
  const auto id_after_start = [&](int store) {
    Start(store, {{"--cluster.id", "0"},
                  {"--cluster.new", "true"},
                  {"--cluster.stores", Concat(store, "=", places_[store].address)}});
    EXPECT_EQ(WaitForLeader(), store);
    const uint64_t id = StatusOf(store)["store"]["cluster_id"];
    End(store, SIGTERM);
    return id;
  };
  const uint64_t first = id_after_start(1);
  EXPECT_NE(id_after_start(2), first);
  EXPECT_EQ(id_after_start(1), first);
}

TEST_F(SecureStores, NeedAClusterIdToBeginTogetherOrToRejoin) {
  for (const char* start : {"--cluster.new", "--cluster.rejoin"}) {
    EXPECT_TRUE(
        Contains(Refusal(1, {{"--cluster.id", "0"}, {start, "true"}}), "such as --cluster.id "));
  }
}

}  // namespace
}  // namespace tinykv
