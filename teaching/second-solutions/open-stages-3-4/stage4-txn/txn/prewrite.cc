// This solution has its Prewrite() in commands.cc.
