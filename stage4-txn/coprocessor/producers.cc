// This file has the constructors of the producers.
#include <utility>

#include "stage4-txn/coprocessor/aggregation.h"
#include "stage4-txn/coprocessor/top_n.h"

namespace tinykv::sql {

Aggregation::Aggregation(std::vector<Expression> keys, std::vector<AggregateFunction> functions,
                         ResultWriter& result)
    : keys_(std::move(keys)), functions_(std::move(functions)), result_(result) {}

TopN::TopN(std::vector<OrderItem> orders, uint64_t limit, ResultWriter& result)
    : orders_(std::move(orders)), limit_(limit), result_(result) {}

}  // namespace tinykv::sql
