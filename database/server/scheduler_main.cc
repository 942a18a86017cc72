#include "database/server/additions.h"
#include "stage3-multiraft/server/scheduler_program.h"

int main(int argc, char** argv) {
  return tinykv::RunServer(tinykv::SchedulerProgram(tinykv::DatabaseAdditions::Get()), argc, argv);
}
