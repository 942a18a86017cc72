"""./tinykv cost: the ladders, their measurement, and the command."""
