"""Contains the code of ./tinykv that hand-outs have. Other folders have more commands.

commands.py names the module of each command. Most commands have a module or a package of their
own name, in which command.py has the flags. These are the exceptions:

up, status, down             cluster/
kit, autograde, submit       classroom/
debug                        grade/debug.py
check-history                history.py

Several commands share the other modules here: console.py (output), process.py (other programs),
workspace.py (paths), files.py (the files of the project), flags.py, cpp_text.py (a reader of C++),
holes.py (the function bodies that students write), solution.py (the flag --solution), text.py (the
decoding of users' files) and others.

The code uses only the standard library and needs Python 3.15 or later.
"""
