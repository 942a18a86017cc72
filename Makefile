# These are the targets of the original TinyKV's Makefile. ./tinykv does the work, and has more commands.

PROJECTS = project1 project2a project2b project2c project3a project3b project3c project4a project4b project4c
.PHONY: default test project2 project3 project4 $(PROJECTS)
.NOTPARALLEL:

default:
	./tinykv build --bin

test:
	./tinykv test

$(PROJECTS):
	./tinykv grade $(@:project%=%)

project2 project3 project4:
	./tinykv grade $(@:project%=%a) $(@:project%=%b) $(@:project%=%c)
