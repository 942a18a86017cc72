#pragma once

#include "common/base/random.h"
#include "graders/sql/sql_table.h"
#include "proto/coprocessor.pb.h"

namespace tinykv::grading {

// Returns a random query of the table, as TinySQL could send it. `timestamp` is that of the read.
coprocessor::Request RandomQuery(const SqlTable& table, uint64_t timestamp, Random& random);

}  // namespace tinykv::grading
