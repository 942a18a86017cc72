// These tasks run the programs of graders/lsm on an engine that is made of the student's parts.
#pragma once

#include <string>

#include "graders/lsm/program_generator.h"
#include "graders/sim/sim_file_system.h"
#include "graders/track-engine/script.h"

namespace tinykv::lsm::track {

enum class Compactions { kOff, kOn };

// The tasks for single exercises keep their files in this folder.
inline constexpr char kFolder[] = "db";
void CreateFolder(sim::SimFileSystem& disk);

// Throws NotStarted if the student has not begun an exercise that the engine needs. Call it first,
// because an engine cannot shut down after an exception in its background work.
void RequireExercises(Compactions compactions);

// Returns a task that runs random programs, and compares the engine with a map.
Task ProgramTask(std::string id, grading::Hazards hazards, Compactions compactions);

// Returns a task that runs a short program again and again, and cuts the power at each of its
// changes to the disk.
Task EveryWriteTask(std::string id, Compactions compactions);

}  // namespace tinykv::lsm::track
