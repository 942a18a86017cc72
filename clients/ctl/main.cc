#include "clients/ctl/additions.h"
#include "clients/ctl/program.h"

int main(int argc, char** argv) { return tinykv::ctl::RunProgram(argc, argv, {}); }
