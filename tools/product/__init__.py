"""Contains the commands of ./tinykv that hand-outs lack, each with its C++ and its tests."""
