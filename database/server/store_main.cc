#include "database/server/store_program.h"

int main(int argc, char** argv) { return tinykv::RunServer(tinykv::StoreProgram(), argc, argv); }
