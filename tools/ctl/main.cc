#include "tools/ctl/program.h"

int main(int argc, char** argv) { return tinykv::ctl::RunProgram(argc, argv); }
