#include "database/server/additions.h"
#include "stage3-multiraft/server/stage3_program.h"

int main(int argc, char** argv) {
  return tinykv::RunServer(tinykv::Stage3Program(tinykv::DatabaseAdditions::Get()), argc, argv);
}
