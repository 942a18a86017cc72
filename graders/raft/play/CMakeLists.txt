# raft-play runs the scripts of the playground with the Raft core of this tree.
tinykv_program(raft-play
  SOURCES
    frame.cc
    frame_parts.cc
    look_ahead.cc
    main.cc
    puzzle.cc
    recorder.cc
    scene_picture.cc
    selector.cc
    session.cc
    way_script.cc
  DEPENDS stage2a_tasks
  SPEED cold)
