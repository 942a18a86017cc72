"""./tinykv configure: writes the settings and the certificates of a cluster of several machines."""
