# This folder makes and restores backups. ../backup_commands.cc has the commands.
tinykv_library(ctl_backup
  SOURCES
    backup_folder.cc
    chain.cc
    chunk.cc
    ingester.cc
    job_hold.cc
    manifest.cc
    records.cc
    remote_cluster.cc
    restore.cc
    write_backup.cc
  DEPENDS care_proto ctl_files lsm_format stage3_caller stage3_history stage3_raw)
tinykv_test(ctl_backup_test
  SOURCES manifest_test.cc transfer_test.cc
  DEPENDS ctl_backup sim
  LABELS stage4)
