# common_base is available to all code. It uses neither protobuf nor gRPC.
pkg_check_modules(SPDLOG REQUIRED IMPORTED_TARGET GLOBAL spdlog)

tinykv_library(common_base
  SOURCES
    base/address.cc
    base/check.cc
    base/coding.cc
    base/key_codec.cc
    env/clock.cc
    env/coroutine.cc
    env/file_system.cc
    env/posix_file_system.cc
    env/prepare_threads.cc
    env/thread_executor.cc
    base/limit.cc
    base/log.cc
    base/monitor.cc
    base/random.cc
    base/status.cc
    base/strings.cc
    base/tuple.cc
    base/tuple_text.cc
    base/your_code_here.cc
    env/memory_file_system.cc
  DEPENDS tinykv_absl PkgConfig::SPDLOG
  SPEED hot)

tinykv_test(common_base_test
  SOURCES
    base/address_test.cc
    base/check_test.cc
    base/coding_test.cc
    base/key_codec_test.cc
    base/log_test.cc
    base/monitor_test.cc
    base/random_test.cc
    base/status_test.cc
    base/strings_test.cc
    base/your_code_here_test.cc
    env/clock_test.cc
    env/coroutine_test.cc
    env/inbox_test.cc
    env/memory_file_system_test.cc
    env/posix_file_system_test.cc
    env/run_all_test.cc
    env/thread_executor_test.cc
  DEPENDS common_base sim LABELS common threads)

# ---- client: the C++ client library, and what it shares with servers -----------------------------------

if(TINYKV_WITH_GRPC)
  pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET GLOBAL libcrypto)
  tinykv_library(common_storage
    SOURCES storage/column_family.cc storage/region_error.cc storage/txn_records.cc
    DEPENDS common_base tinykv_proto
    SPEED hot)
  tinykv_library(common_credentials
    SOURCES security/certificates.cc security/credentials.cc security/key_files.cc
    DEPENDS common_base tinykv_grpc PkgConfig::CRYPTO)
  add_subdirectory(client)
endif()

# ---- server: configuration, metrics, and the gRPC server of all stages --------------------------------

if(TINYKV_WITH_GRPC AND PROJECT_IS_TOP_LEVEL)
  pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)
  tinykv_find(TOMLPLUSPLUS tomlplusplus tomlplusplus)
  pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET GLOBAL libmicrohttpd)
  pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET GLOBAL gnutls)  # libmicrohttpd uses it for TLS
  pkg_check_modules(GZIP REQUIRED IMPORTED_TARGET zlib)
  if(BUILD_TESTING)
    tinykv_find(HTTPLIB cpp-httplib httplib)  # the HTTP client of all tests
  endif()

  tinykv_library(common_metrics SOURCES base/metrics.cc DEPENDS common_base PkgConfig::PROMETHEUS)
  tinykv_library(common_config
    SOURCES config/check_config.cc config/config.cc config/config_file.cc config/config_flags.cc
            config/original_flags.cc config/server_config.cc
    DEPENDS common_base PkgConfig::TOMLPLUSPLUS
    SPEED cold)
  tinykv_library(common_server
    SOURCES
      server/connection_acceptor.cc
      server/connection_watch.cc
      server/data_directory.cc
      server/descriptor_limit.cc
      server/port.cc
      server/server.cc
      server/server_main.cc
      server/status_page.cc
      server/status_server.cc
      transport/store_identity.cc
      server/tinykv_service.cc
      security/access_policy.cc
      security/accounts.cc
      security/guard.cc
      server/handler_runner.cc
      server/library_logs.cc
      server/memory_budget.cc
      server/open_connections.cc
      server/rpc.cc
      server/channelz.cc
      security/certificate_watch.cc
      security/tls_copy.cc
      server/crash_report.cc
      server/output_queue.cc
      server/process_output.cc
      server/signals.cc
      server/notify_systemd.cc
      server/read_config.cc
      server/admission/admission.cc
      server/admission/admission_queue.cc
      server/batch_calls.cc
      server/gzip.cc
      server/process_usage.cc
    DEPENDS common_storage common_credentials common_config common_metrics tinykv_proto
    SPEED hot)
  target_link_libraries(common_server PRIVATE PkgConfig::MICROHTTPD PkgConfig::GNUTLS PkgConfig::GZIP)
  # The static libraries of gRPC include the symbolizer.
  target_link_libraries(common_server INTERFACE ${CMAKE_DL_LIBS} "$<${no_archives}:absl::symbolize>")
  # common_transport carries the messages of Raft between stores. Stage 1 does not need it.
  tinykv_library(common_transport
    SOURCES transport/grpc_transport.cc transport/raft_sender.cc transport/store_channel.cc transport/stream_receiver.cc
            transport/transfer_sender.cc transport/transport_counters.cc
    DEPENDS common_server
    SPEED hot)

  tinykv_test(common_server_test
    SOURCES
      base/metrics_test.cc
      config/config_file_test.cc
      config/config_flags_test.cc
      config/config_test.cc
      config/server_config_test.cc
      server/admission/admission_queue_test.cc
      server/data_directory_test.cc
      server/error_response_test.cc
      server/request_gate_test.cc
      server/server_test.cc
      server/status_server_test.cc
      storage/txn_records_test.cc
      transport/grpc_transport_test.cc
      transport/grpc_transport_transfer_test.cc
      security/access_policy_test.cc
      security/accounts_test.cc
      security/key_files_test.cc
    DEPENDS child_process common_transport sim store_stub_proto PkgConfig::HTTPLIB LABELS common)
  # This test needs its own program, because fork() is safe only in a program without threads.
  tinykv_test(server_main_test SOURCES server/server_main_test.cc
    DEPENDS common_server store_stub_proto PkgConfig::HTTPLIB LABELS common)
endif()
