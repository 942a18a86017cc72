#include "clients/ctl/program.h"
#include "database/ctl/additions.h"

int main(int argc, char** argv) {
  return tinykv::ctl::RunProgram(argc, argv, tinykv::ctl::kDatabaseAdditions);
}
