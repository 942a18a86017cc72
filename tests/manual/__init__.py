"""./tinykv check-manual: runs the commands of the manual on clean systems."""
