#include "common/server/status_server.h"

#include <gtest/gtest.h>
#include <httplib.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

#include "common/base/address.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/security/guard.h"

namespace tinykv {
namespace {

class StatusServerTest : public testing::Test {
 protected:
  void SetUp() override {
    const absl::Status status = server_.Start("127.0.0.1:0");
    ASSERT_TRUE(status.ok()) << status;
  }

  httplib::Result Get(const std::string& path) {
    return httplib::Client("http://" + server_.address()).Get(path);
  }

  // Opens a connection, and sends the beginning of a request.
  asio::ip::tcp::socket Begin(const std::string& text, const char* from = "127.0.0.1") {
    asio::ip::tcp::socket client(context_, {asio::ip::make_address(from), 0});
    client.connect({asio::ip::address_v4::loopback(), ParseAddress(server_.address())->port});
    asio::error_code ignored;  // The server may have closed the connection.
    asio::write(client, asio::buffer(text), ignored);
    return client;
  }

  asio::io_context context_;
  Metrics metrics_;
  nlohmann::json status_ = {{"serving", true}, {"stage", 1}};
  StatusServer server_{[this] { return status_; }, metrics_};
};

TEST_F(StatusServerTest, AnswersStatusAsJson) {
  const auto response = Get("/status");
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(response->get_header_value("Content-Type"), "application/json");
  EXPECT_EQ(nlohmann::json::parse(response->body), status_);
}

TEST_F(StatusServerTest, AnswersJsonEvenForTextThatIsNotUtf8) {
  status_["data"] = "/tmp/\xff";
  const auto response = Get("/status");
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(nlohmann::json::parse(response->body)["data"], "/tmp/\xef\xbf\xbd");
}

TEST_F(StatusServerTest, AnswersMetricsAsPrometheusWantsThem) {
  metrics_.AddCounter("c_total", "Help.").Add(5);
  const auto response = Get("/metrics");
  ASSERT_TRUE(response);
  EXPECT_TRUE(StartsWith(response->get_header_value("Content-Type"), "text/plain; version=0.0.4"));
  EXPECT_TRUE(Contains(response->body, "c_total 5\n"));
}

TEST_F(StatusServerTest, HasAPageThatNeedsNoOtherHost) {
  const auto response = Get("/");
  ASSERT_TRUE(response);
  EXPECT_TRUE(StartsWith(response->get_header_value("Content-Type"), "text/html"));
  EXPECT_TRUE(StartsWith(response->body, "<!doctype html>"));
  EXPECT_TRUE(Contains(response->body, "fetch('/status')"));
  EXPECT_FALSE(Contains(response->body, "http:"));
  EXPECT_FALSE(Contains(response->body, "https:"));
}

TEST_F(StatusServerTest, ServesThePagesOfTheProgram) {
  StatusServer server([] { return nlohmann::json(); }, metrics_);
  server.AddPages({{"/", "text/html", [] { return "home"; }},
                   {"/logo.svg", "image/svg+xml", [] { return std::string("a\0b", 3); }}});
  ASSERT_TRUE(server.Start("127.0.0.1:0").ok());
  httplib::Client client("http://" + server.address());
  EXPECT_EQ(client.Get("/")->body, "home");
  const auto logo = client.Get("/logo.svg?version=1");
  EXPECT_EQ(logo->body, std::string("a\0b", 3));
  EXPECT_EQ(logo->get_header_value("Content-Type"), "image/svg+xml");
  EXPECT_EQ(client.Get("/status")->status, 200);
  const nlohmann::json error = nlohmann::json::parse(client.Get("/logo")->body);
  EXPECT_EQ(error["served"], nlohmann::json({"/", "/logo.svg", "/metrics", "/status"}));
}

TEST_F(StatusServerTest, SaysInJsonThatThereIsNothingElse) {
  const auto response = Get("/favicon.ico");
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 404);
  EXPECT_EQ(nlohmann::json::parse(response->body)["error"], "GET /favicon.ico is not served here");
}

TEST_F(StatusServerTest, IsAnErrorOnAPortThatIsTaken) {
  StatusServer second([] { return nlohmann::json(); }, metrics_);
  const absl::Status status = second.Start(server_.address());
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(MessageOf(status),
            Concat("cannot listen on ", server_.address(), ": Address already in use; ",
                   "stop the program that uses the port, or choose another port"));
}

TEST_F(StatusServerTest, IsAnErrorOnAnAddressOfAnotherMachine) {
  StatusServer second([] { return nlohmann::json(); }, metrics_);
  // 192.0.2.0/24 is reserved for documentation, so no machine has this address.
  const absl::Status status = second.Start("192.0.2.1:1");
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(MessageOf(status),
            "cannot listen on 192.0.2.1:1: Cannot assign requested address; "
            "choose an address of this machine");
}

TEST_F(StatusServerTest, IsAnErrorOnAMalformedAddress) {
  StatusServer second([] { return nlohmann::json(); }, metrics_);
  EXPECT_EQ(second.Start("nowhere").code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(StatusServerTest, AnswersManyAtOnceAndStops) {
  std::vector<std::thread> clients(8);
  std::atomic<int> answered = 0;
  for (std::thread& client : clients) {
    client = std::thread([&] {
      for (int j = 0; j < 5; ++j) {
        const auto response = Get(j % 2 == 0 ? "/status" : "/metrics");
        if (response && response->status == 200) ++answered;
      }
    });
  }
  for (std::thread& client : clients) client.join();
  EXPECT_EQ(answered, 40);
  server_.Stop();
  EXPECT_FALSE(Get("/status"));
}

TEST_F(StatusServerTest, DoesNotReadEndlessRequests) {
  const std::string endless(64 << 20, 'x');  // The buffers of a connection are smaller.
  for (const char* start : {"GET /", "GET / HTTP/1.1\r\nName: ",
                            "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 999999999\r\n\r\n"}) {
    asio::ip::tcp::socket client = Begin(start);
    asio::error_code error;
    EXPECT_LT(asio::write(client, asio::buffer(endless), error), endless.size()) << start;
  }
  EXPECT_TRUE(Get("/status"));
}

TEST_F(StatusServerTest, AnswersAndStopsWhileAnotherHostHasManySlowRequests) {
  std::vector<asio::ip::tcp::socket> slow;
  while (slow.size() < 100) slow.push_back(Begin("GET /sta", "127.0.0.2"));
  EXPECT_TRUE(Get("/status"));
  server_.Stop();
}

// Returns the HTTP status of `path` for a request with the header Host.
int StatusForHost(const ServerConfig& config, const char* host, const char* path = "/metrics") {
  const Metrics metrics;
  StatusServer server([] { return nlohmann::json(); }, metrics, Guard::Open(config).value());
  EXPECT_TRUE(server.Start("127.0.0.1:0").ok());
  const auto response = httplib::Client("http://" + server.address()).Get(path, {{"Host", host}});
  return response ? response->status : 0;
}

TEST(StatusServer, RefusesTheNamesOfOtherSitesIfItIsMeantForThisMachine) {
  ServerConfig config;
  for (const char* host : {"127.0.0.1:1", "LocalHost", "localhost:8080", "[::1]:1"}) {
    EXPECT_EQ(StatusForHost(config, host), 200) << host;
  }
  for (const char* host : {"a.example", "127.0.0.1.example:1", "localhost.example", "[a]"}) {
    EXPECT_EQ(StatusForHost(config, host), 403) << host;
  }
  EXPECT_EQ(StatusForHost(config, "a.example", "/livez"), 200);

  config.insecure = true;
  config.listen = "0.0.0.0:1";
  config.status_listen = "0.0.0.0:2";
  config.cluster.address = "127.0.0.1:1";  // as in the compose file
  EXPECT_EQ(StatusForHost(config, "db1:2"), 403);
  config.cluster.address = "db1:1";
  EXPECT_EQ(StatusForHost(config, "db1:2"), 200);
}

TEST(StatusServer, StopsRightAfterItsStartAndBeforeIt) {
  Metrics metrics;
  for (int i = 0; i < 20; ++i) {
    StatusServer server([] { return nlohmann::json(); }, metrics);
    ASSERT_TRUE(server.Start("127.0.0.1:0").ok());
  }
  StatusServer([] { return nlohmann::json(); }, metrics).Stop();
}

}  // namespace
}  // namespace tinykv
