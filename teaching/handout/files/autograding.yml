# GitHub's workflow reads this file from the hand-out repository, and never from a student's copy.
# These settings are not in .github/, because a course may forbid pushes that change that folder.
settings:
  # ./tinykv start and ./tinykv handout --update set the commit that grades.
  RELEASE_COMMIT: ""
  # The parts to grade, for example "1 2a". "newest" is the part or stage that was released last.
  # If empty, all released parts are graded.
  PARTS: ""
