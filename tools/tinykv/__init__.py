"""Contains the code of ./tinykv. cli.py finds the module or the package of a command.

build, setup, test, update                   modules of the same name
grade, handout, lint, mutants, play, soak    packages of the same name; command.py has the flags
grade-class; kit, autograde                  grade_class/; classroom/
bench, book, clients, fuzz, package          product/, which hand-outs lack
start                                        handout/start.py
up, status, down                             cluster/up.py, cluster/status.py, cluster/down.py

Several commands share the other modules here: console.py (output), process.py (other programs),
workspace.py (paths), files.py (the files of the project), flags.py, cpp_text.py (a reader of C++),
holes.py (the function bodies that students write), solution.py (the flag --solution) and others.

The code uses only the standard library and needs Python 3.11 or later.
"""
