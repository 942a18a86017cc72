"""./tinykv handout: generates the tree that students get, and checks it."""
