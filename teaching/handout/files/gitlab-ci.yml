# This pipeline grades each push on GitLab, with the graders of the trusted release.
#
# Students can change this file, so its points are feedback, not marks. To prevent that, keep a copy in a
# project of the course, and name it as the "CI/CD configuration file" of each student's project.
variables:
  # ./tinykv start --repository … sets these. The release is a project on the same server.
  RELEASE_REPOSITORY: OWNER/REPOSITORY
  RELEASE_COMMIT: "0000000000000000000000000000000000000000"
  # The parts to grade, for example "1 2a". "newest" is the part or stage that was released last.
  # If empty, all released parts are graded.
  PARTS: ""

stages: [kit, grade]

# The kit works only at the path where it was built, and needs the exact times of its files, which tar keeps.
default:
  image: ubuntu:26.04
  before_script:
    # Otherwise, a package asks for the time zone, and waits for the answer.
    - export DEBIAN_FRONTEND=noninteractive
    - apt-get -q update && apt-get -q -y install --no-install-recommends bzip2 ca-certificates curl git
    # A private release must have the students' group on its allowlist for job tokens.
    - >
      GIT_TERMINAL_PROMPT=0 git clone --quiet "$CI_SERVER_URL/$RELEASE_REPOSITORY.git" /opt/release 2>/dev/null ||
      git clone --quiet
      "${CI_SERVER_URL%%://*}://gitlab-ci-token:$CI_JOB_TOKEN@${CI_SERVER_URL#*://}/$RELEASE_REPOSITORY.git" /opt/release
    - git -C /opt/release checkout --quiet "$RELEASE_COMMIT"
    - git -C /opt/release remote remove origin
    - sh /opt/release/tools/toolchain.sh /opt/toolchain && export PATH="/opt/toolchain/bin:$PATH"
    - if [ -f .tinykv/kit.tar ]; then tar -C /opt/release -xf .tinykv/kit.tar; fi

# This job has none of the student's files, and only it writes the cache.
kit:
  stage: kit
  timeout: 2h
  variables:
    GIT_STRATEGY: empty
  cache:
    key: kit-$RELEASE_COMMIT
    paths: [.tinykv/kit.tar]
  script:
    - /opt/release/tinykv kit $PARTS
    - mkdir -p .tinykv && tar -C /opt/release --format=posix -cf .tinykv/kit.tar build/kit

# Containers usually allow no sandbox inside. The container of this job is deleted afterwards.
grade:
  stage: grade
  timeout: 2h
  cache:
    key: kit-$RELEASE_COMMIT
    paths: [.tinykv/kit.tar]
    policy: pull
  script:
    - env -i PATH="$PATH" /opt/release/tinykv autograde . $PARTS --no-sandbox --json /tmp/points.json || true
    - python3 -I /opt/release/graders/classroom/report.py /tmp/points.json $PARTS --gitlab points.xml
  artifacts:
    when: always
    reports:
      junit: points.xml
