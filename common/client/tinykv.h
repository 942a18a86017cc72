// This header contains the whole client library, for programs that use the installed one:
//
//   find_package(TinyKV REQUIRED)
//   target_link_libraries(my_program TinyKV::tinykv)
//
// Code in this repository includes the headers that it needs.
#pragma once

#include "common/base/tuple.h"
#include "common/client/raw_client.h"
#include "common/client/raw_loader.h"
#include "common/client/raw_scanner.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
