// ProtoText() shows a protobuf message in one line, such as: key: "a" version: 7
//
// Use it for text that is compared, or that is part of a trace. Newer versions of protobuf begin
// the result of ShortDebugString() with a marker that changes from one run to the next.
#pragma once

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <string>

namespace tinykv {

inline std::string ProtoText(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  if (!printer.PrintToString(message, &text)) return "(a message that cannot be printed)";
  if (text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace tinykv
