// These functions change a message at random. Unlike a change of its bytes, this leaves the message
// well-formed, so the input reaches the code behind the parser. (Debian 12 has no package of
// libprotobuf-mutator.)
#pragma once

#include <google/protobuf/message.h>

#include <string>

#include "common/base/random.h"

namespace tinykv::fuzz {

using BytesMutator = void (*)(std::string& bytes);

// Changes, adds or removes one value in `input`, or in a message that it contains.
// REQUIRES: `input` belongs to an arena.
void Mutate(google::protobuf::Message& input, Random& random, BytesMutator mutate_bytes);

// Copies one of the messages in `donor` to a place in `input` that has the same type, if there is
// such a place.
void CopyPart(google::protobuf::Message& donor, google::protobuf::Message& input, Random& random);

}  // namespace tinykv::fuzz
