# Stage 2 is a replicated store. stage2_raft, its Raft core, uses neither gRPC nor protobuf.
tinykv_library(stage2_raft
  SOURCES
    raft/check_message.cc
    raft/extras/conflict_hint.cc
    raft/extras/heartbeat_rounds.cc
    raft/message.cc
    raft/options.cc
    raft/progress.cc
    raft/raft_core.cc
    raft/raft_core_election.cc
    raft/raft_core_members.cc
    raft/raft_core_messages.cc
    raft/extras/raft_core_extras.cc
    raft/extras/raft_core_snapshot.cc
    raft/extras/raft_core_state.cc
    raft/raft_core_ready.cc
    raft/raft_core_replication.cc
    raft/raft_log.cc
    raft/raft_log_entries.cc
    raft/raft_node.cc
    raft/extras/read_index.cc
    raft/extras/removed_member.cc
    raft/types.cc
  DEPENDS common_base
  SPEED hot)

tinykv_library(stage2_raft_wire
  SOURCES raft/wire.cc
  DEPENDS stage2_raft raft_proto
  SPEED hot)

tinykv_test(raft_parts_test
  SOURCES
    raft/bootstrap_test.cc
    raft/extras/conflict_hint_test.cc
    raft/extras/heartbeat_rounds_test.cc
    raft/message_test.cc
    raft/options_test.cc
    raft/payload_test.cc
    raft/progress_test.cc
    raft/raft_log_test.cc
    raft/extras/read_index_test.cc
    raft/types_test.cc
  DEPENDS stage2_raft
  LABELS stage2)
tinykv_test(raft_node_test
  SOURCES raft/check_message_test.cc raft/raft_node_test.cc
  DEPENDS stage2_raft
  LABELS stage2)
tinykv_test(raft_wire_test SOURCES raft/wire_test.cc DEPENDS stage2_raft_wire LABELS stage2)
tinykv_test(raft_core_test
  SOURCES raft/extras/raft_core_extras_test.cc raft/extras/raft_core_snapshot_test.cc raft/raft_core_test.cc
  DEPENDS stage2_raft
  LABELS stage2)

if(NOT TINYKV_WITH_GRPC)
  return()
endif()

# stage2_raftstore runs the Raft groups of a store.
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
tinykv_library(stage2_raftstore
  SOURCES
    raftstore/raft_storage.cc
    raftstore/raft_storage_reader.cc
    raftstore/applier.cc
    raftstore/answers.cc
    raftstore/applier_commands.cc
    raftstore/applier_durability.cc
    raftstore/applier_regions.cc
    raftstore/extras/backup.cc
    raftstore/bootstrap.cc
    raftstore/extras/copier.cc
    raftstore/extras/command_batcher.cc
    raftstore/compact_log.cc
    raftstore/compact_log_command.cc
    raftstore/extras/disk_space.cc
    raftstore/extras/record_purpose.cc
    raftstore/engines.cc
    raftstore/extras/handover.cc
    raftstore/new_peers.cc
    raftstore/extras/overlapped_write.cc
    raftstore/peer.cc
    raftstore/peer_proposals.cc
    raftstore/peer_removal.cc
    raftstore/extras/peer_elections.cc
    raftstore/extras/peer_learners.cc
    raftstore/extras/peer_sleep.cc
    raftstore/peer_storage.cc
    raftstore/peer_storage_load.cc
    raftstore/proposals.cc
    raftstore/region.cc
    raftstore/region_life.cc
    raftstore/region_map.cc
    raftstore/extras/rejoin.cc
    raftstore/extras/repairs.cc
    raftstore/snapshots/snapshots.cc
    raftstore/snapshots/snapshot_sender.cc
    raftstore/snapshots/snapshot_table.cc
    raftstore/store.cc
    raftstore/store_peers.cc
    raftstore/extras/store_watch.cc
    raftstore/waiting_reads.cc
    raftstore/write_command.cc
  DEPENDS stage2_raft_wire common_storage lsm PkgConfig::ZLIB
  SPEED hot)

tinykv_test(raftstore_test
  SOURCES
    raftstore/raft_storage_test.cc
    raftstore/applier_test.cc
    raftstore/extras/backup_test.cc
    raftstore/bootstrap_test.cc
    raftstore/extras/command_batcher_test.cc
    raftstore/compact_log_test.cc
    raftstore/extras/disk_space_test.cc
    raftstore/extras/ticket_gate_test.cc
    raftstore/engines_test.cc
    raftstore/extras/handover_test.cc
    raftstore/extras/peer_elections_test.cc
    raftstore/peer_storage_test.cc
    raftstore/proposals_test.cc
    raftstore/snapshots/rate_limit_test.cc
    raftstore/region_life_test.cc
    raftstore/region_map_test.cc
    raftstore/extras/region_sleep_test.cc
    raftstore/region_test.cc
    raftstore/extras/rejoin_test.cc
    raftstore/extras/repairs_test.cc
    raftstore/snapshots/snapshots_test.cc
    raftstore/snapshots/store_snapshot_test.cc
    raftstore/extras/store_watch_test.cc
    raftstore/store_wrong_message_test.cc
    raftstore/waiting_reads_test.cc
    raftstore/write_command_test.cc
  DEPENDS stage2_raftstore sim
  LABELS stage2)

# stage2-server is the server program.
tinykv_library(stage2_program
  SOURCES server/backup_handler.cc server/check_handler.cc server/kept_file.cc server/leader_address.cc
    server/region_report.cc server/stage2_program.cc server/store_handover.cc server/store_server.cc
    server/waiting_readers.cc server/watched_disk.cc
  DEPENDS stage2_raftstore stage1_raw stage1_engine common_transport)

tinykv_test(region_report_test
  SOURCES server/kept_file_test.cc server/region_report_test.cc server/waiting_readers_test.cc
  DEPENDS stage2_program sim
  LABELS server)

tinykv_server(stage2-server SOURCES server/main.cc DEPENDS stage2_program)
tinykv_test(stage2_program_test
  SOURCES
    server/damaged_data_test.cc
    server/foreign_store_test.cc
    server/rude_clients_test.cc
    server/security_test.cc
    server/stage2_program_test.cc
    server/wrong_input_test.cc
  DEPENDS child_process stage2_program common_client PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="stage2-server"
  RUNS stage2-server
  LABELS server)
