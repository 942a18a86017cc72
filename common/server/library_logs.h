#pragma once

namespace tinykv {

// Sends the messages of gRPC and protobuf to our log. Clients can cause them, so it limits their
// rate. Further calls do nothing.
void ForwardLibraryLogs();

}  // namespace tinykv
