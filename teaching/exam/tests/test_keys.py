"""Checks the keys of 50 seeds: reads each printed question, and solves it by the book's rules."""

import itertools
import re
import unittest
from collections import Counter
from contextlib import ExitStack
from math import comb
from pathlib import Path
from tempfile import TemporaryDirectory

from teaching.exam import command, draws, store
from tinykv.console import Failure
from tinykv.workspace import here

SEEDS = [None, *range(1, 51)]
# This fraction of the seeds may have the same verdicts in one part. For a fair choice between two
# verdicts, it is over three standard deviations above a half.
COMMONEST_MAX = 0.75
SHARED_MAX = 0.05  # This fraction of all pairs of seeds may have the same verdicts in a question.


def rows(table):
    """Returns the cells below the headings."""
    return [[cell.strip() for cell in row.split("|")[1:-1]] for row in table.splitlines()[1:]]


def numbers(text):
    return [int(word) for word in re.findall(r"\d+", str(text))]


def column(table, number):
    return [row[number] for row in rows(table)]


def logs_of(table):
    return {numbers(name)[0]: numbers(cells) for name, *cells in rows(table)}


def entries(log):
    return set(enumerate(log, start=1))


def voters(logs, candidate):
    """Returns the members whose logs are no more up-to-date than the candidate's."""
    own = (logs[candidate][-1], len(logs[candidate]))
    return [member for member, log in logs.items() if (log[-1], len(log)) <= own]


def orders(requests, initial):
    """Yields the linearizations of requests (kind, value, start, end). A get of 0 fits always."""
    for order in itertools.permutations(requests):
        if all(a[2] < b[3] for a, b in itertools.combinations(order, 2)):
            held = itertools.accumulate(
                order, lambda x, one: one[1] if one[0] == "put" else x, initial=initial
            )
            results = list(zip(order, list(held)[1:], strict=True))
            if all(one[1] in (0, x) for one, x in results):
                yield results


class KeysTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.examiner = command.Examiner(here(), cls.enterClassContext(ExitStack()))

    def each_seed(self, name, check):
        """Checks each seed, and that the verdicts of one seed say little about those of another.

        `check` returns the verdicts of each part, without the numbers that only name things.
        """
        verdicts = []
        for seed in SEEDS:
            try:
                values = self.examiner.values(name, seed)
            except store.NoClient as error:
                self.skipTest(str(error))
            with self.subTest(seed=seed):
                verdicts.append(check(values))
                if seed is not None:
                    self.assertFalse(draws.resembles(values, self.examiner.values(name, None)))
        for part, found in enumerate(zip(*verdicts, strict=True)):
            ((commonest, count),) = Counter(map(str, found)).most_common(1)
            self.assertLess(count / len(SEEDS), COMMONEST_MAX, f"part {part}: {commonest}")
        pairs = sum(comb(count, 2) for count in Counter(map(str, verdicts)).values())
        self.assertLess(pairs / comb(len(SEEDS), 2), SHARED_MAX)

    def test_neither_the_practice_key_nor_its_opposite_may_fit_a_table(self):
        practice = {"shapes": [[True, False, False]]}
        shapes = map(list, itertools.product([True, False], repeat=3))
        rejected = [one for one in shapes if draws.resembles({"shapes": [one]}, practice)]
        self.assertEqual(rejected, [[True, False, False], [False, True, True]])

    def test_the_gets_may_return_what_some_linearization_allows(self):
        def check(values):
            known = [
                (text[3:6], *numbers([text, start, end.replace("never", "99")]))
                for text, start, end in rows(values["history"])
            ]
            variant = [*known[:3], ("get", values["g"], *known[3][2:])]
            variant += [("get", values["h"], *known[4][2:])]
            names = dict(zip(variant, "PQRGH", strict=True))
            found = [
                " ".join(names[one] for one, _ in o) for o in orders(variant, values["initial"])
            ]
            self.assertEqual(values["verdict"] == "$why_linearizable", bool(found))
            self.assertIn(values["order"], found or [""])
            for _, start, end, answer, _ in rows(values["solved"]):
                get = ("get", 0, int(start), int(end))
                results = {dict(one)[get] for one in orders([*known, get], values["initial"])}
                self.assertEqual(numbers(answer), sorted(results))
            return bool(found), [len(numbers(row[3])) for row in rows(values["solved"])]

        self.each_seed("history", check)

    def test_voters_compare_last_entries(self):
        def check(values):
            logs = logs_of(values["logs"])
            for voter, answer, _ in rows(values["solved"]):
                is_granted = int(voter) in voters(logs, values["candidate"])
                self.assertEqual(answer, "granted" if is_granted else "refused")
            winners = self.checked_winners(values, logs)
            self.assertEqual(sorted(numbers([values["winner"], values["other_winners"]])), winners)
            for member, answer, _ in rows(values["repair_solved"]):
                lost = entries(logs[int(member)]) - entries(logs[values["winner"]])
                self.assertEqual(numbers(answer), numbers(sorted(lost)))
            removes = [row[1] != "none" for row in rows(values["repair_solved"])]
            return column(values["solved"], 1), winners, removes

        self.each_seed("election", check)

    def checked_winners(self, values, logs):
        for candidate, _, answer in rows(values["votes"]):
            self.assertEqual(numbers(answer), voters(logs, int(candidate)))
        winners = [one for one in logs if len(voters(logs, one)) >= 3]
        self.assertEqual(numbers(values["winners"]), winners)
        return winners

    def test_a_follower_removes_only_conflicts_and_commits_only_what_is_proven(self):
        def check(values):
            ((_, before),) = logs_of(values["logs"]).items()
            for append, *answer, _ in rows(values["solved"]):
                previous, term, *new, told = numbers(append)
                sent = before[:previous] + new[1::2]
                expected = [[], [values["commit"]], before]
                if (previous, term) in entries(before):
                    log = before if before[: len(sent)] == sent else sent
                    expected = [[len(sent)], [max(values["commit"], min(told, len(sent)))], log]
                self.assertEqual([*map(numbers, answer)], expected)
            return [sorted(column(values["solved"], -1))]

        self.each_seed("follower", check)

    def test_a_leader_commits_by_a_majority_in_its_own_term(self):
        def check(values):
            ((leader, log),) = logs_of(values["logs"]).items()
            match, commits = {leader: len(log), 0: 0}, [values["commit"]]
            match[values["follower"]] = values["index"]
            for _, member, index, answer, _ in rows(values["solved"]):
                match[int(member)] = max(int(index), match.get(int(member), 0))
                stored = sorted(match.values())[-3]
                is_own = stored and log[stored - 1] == values["term"]
                commits.append(stored if is_own else commits[-1])
                self.assertEqual(int(answer), commits[-1])
            logs, old = logs_of(values["crash_logs"]), tuple(numbers(values["old"]))
            self.assertGreaterEqual(sum(old in entries(one) for one in [log, *logs.values()]), 3)
            self.assertGreater(old[0], commits[values["step"]], "the entry is committed")
            is_lost = any(
                old not in entries(logs[one]) for one in self.checked_winners(values, logs)
            )
            self.assertEqual(values["verdict"], "$why_lost" if is_lost else "$why_kept")
            return [new > old for old, new in itertools.pairwise(commits)], is_lost

        self.each_seed("commitment", check)

    def test_a_member_votes_once_in_a_term_and_a_winner_repairs_whom_it_reaches(self):
        def check(values):
            logs = logs_of(values["logs"])
            terms, voted = dict.fromkeys(logs, values["term"]), set()
            for _, candidate, asked, *answer, why in rows(values["solved"]):
                candidate, reached = int(candidate), numbers([candidate, asked])
                term = terms[candidate] + 1
                free = [one for one in reached if (one, term) not in voted]
                granted = [one for one in voters(logs, candidate) if one in free]
                only_voted = sorted({*voters(logs, candidate)} & {*reached} - {*free})
                self.assertEqual(numbers(re.findall(r"\d \$why_voted", why)), only_voted)
                voted |= {(one, term) for one in granted}
                self.assertLessEqual(max(terms[one] for one in reached), term)
                terms |= dict.fromkeys(reached, term)
                if wins := len(granted) >= 3:
                    logs |= dict.fromkeys(reached, [*logs[candidate], term])
                self.assertEqual(answer[:2], [str(term), "yes" if wins else "no"])
                self.assertEqual(numbers(answer[2]), granted)
            for member, log in rows(values["log_solved"]):
                self.assertEqual(numbers(log), logs[int(member)])
            steps = [int(term) - values["term"] for term in column(values["solved"], 3)]
            return (
                column(values["solved"], 4),
                steps,
                [len(row[5]) for row in rows(values["solved"])],
            )

        self.each_seed("failover", check)

    def test_a_membership_counts_when_it_is_applied(self):
        def check(values):
            commit, end, members = values["commit"], values["last"], set(numbers(values["members"]))
            match = dict.fromkeys(members, commit)
            pending = (values["index"], *numbers(values["change"]))
            for event, *answer, _ in rows(values["solved"]):
                if "request" not in event:
                    match.update([numbers(event)])
                    self.assertLessEqual(max(match.values()), values["last"])
                    self.assertEqual(sorted(match), numbers(values["members"]))
                elif not pending:
                    end += 1
                    pending = (end, *numbers(event))
                for _ in range(2):
                    stored = [
                        end if one == values["leader"] else match.get(one, 0) for one in members
                    ]
                    commit = max(commit, sorted(stored)[(len(members) - 1) // 2])
                    if pending and pending[0] <= commit:
                        members, pending = members ^ {pending[1]}, ()
                self.assertEqual([*map(numbers, answer)], [[commit], [end], sorted(members)])
            for old, new, answer, _ in rows(values["larger_solved"]):
                old, new = numbers(old), numbers(new)
                is_safe = len(old) // 2 + len(new) // 2 + 2 > len({*old, *new})
                self.assertEqual(answer, "yes" if is_safe else "no")
            return column(values["solved"], -1), column(values["larger_solved"], 2)

        self.each_seed("membership", check)

    def test_readers_look_back_and_writers_look_ahead(self):
        def answer_to(request, values):
            kind, key, at = *request.split()[:2], numbers(request)[-1]
            of_key = [row for row in rows(values["records"]) if row[0][0] == key]
            holders = [int(start) for _, what, start in of_key if what.startswith("lock")]
            commits = sorted(
                (*numbers(place), what) for place, what, _ in of_key if what[:3] in ("put", "del")
            )
            if kind == "get":
                if any(start < at for start in holders):
                    return "locked"
                seen = ["delete", *(what for time, what in commits if time < at)][-1]
                return "not found" if seen == "delete" else seen.removeprefix("put ")
            own = [what for _, what, start in of_key if int(start) == at]
            if own and own != ["rollback"]:
                return "OK"
            if kind == "commit":
                return "retryable"
            is_late = own or any(time > at for time, _ in commits)
            return "conflict" if is_late else "locked" if holders else "OK"

        def check(values):
            for request, answer, *_ in rows(values["solved"]):
                self.assertEqual(answer, answer_to(request, values), request)
            return [sorted(column(values["solved"], -1))]

        self.each_seed("versions", check)

    def test_the_primary_decides_about_a_lock(self):
        def check(values):
            running = set()
            for lock, row in zip(rows(values["locks"]), rows(values["solved"]), strict=True):
                key, old, start, new, ttl, primary = lock
                if "committed" in primary:
                    at = numbers(primary)[-1]
                    expected = [f"committed at {at}", new if at <= values["reader"] else old]
                elif "rollback" not in primary and values["now"] - int(start) < int(ttl):
                    expected = ["running", "locked"]
                    running.add(int(start))
                else:
                    expected = ["rolled back", old]
                self.assertEqual(row[:3], [key, *expected])
            for request, answer, _ in rows(values["late_solved"]):
                refusal = "conflict" if "prewrite" in request else "retryable"
                self.assertEqual(answer, "OK" if numbers(request)[-1] in running else refusal)
            return sorted(column(values["solved"], -1)), column(values["late_solved"], 1)

        self.each_seed("locks", check)

    def test_papers_have_their_points_and_no_answers(self):
        for name, points in (("midterm", 60), ("final", 80)):
            try:
                practice, exam, again, other = (
                    self.examiner.exam(command.TEXTS / f"{name}.toml", seed)
                    for seed in (None, 987654321, 987654321, 0)
                )
            except store.NoClient as error:
                self.skipTest(str(error))
            self.assertEqual(exam, again)
            self.assertEqual(len({practice.label, exam.label, other.label}), 3)
            self.assertIn("987654321", exam.key)
            self.assertNotIn("987654321", exam.paper)
            for one in (practice, exam):
                self.assertIn(f"for {points} points", one.paper)
                self.assertEqual(sum(numbers(re.findall(r"\) \d+ points", one.paper))), points)
                self.assertEqual(one.paper.count(">Name:<"), one.paper.count("<h2") + 1)
                self.assertNotIn("$", one.paper + one.key)
                for answer in re.findall(r'(?s)<div class="model">(.*?)</div>', one.key):
                    self.assertNotIn(answer, one.paper)
            # Only the questions with numbers may be in both.
            asks = [re.findall(r"(?s)points\.</b>(.*?)</p>", one.paper) for one in (practice, exam)]
            self.assertFalse(set(asks[0][-4:]) & set(asks[1]))

    def test_a_mistake_in_an_edited_exam_is_named(self):
        file = Path(self.enterContext(TemporaryDirectory())) / "midterm.toml"
        text = (command.TEXTS / file.name).read_text("utf-8")
        for old, new, message in (
            ("$initial", "$intial", "midterm.toml: 'intial' is not defined"),
            ('"history"', '"story"', "unknown numbers 'story'"),
            ("lines = 5", "lines 5", "midterm.toml: .*line"),
            ('only = "exam"', 'only = "exams"', "'exams' is not defined"),
        ):
            file.write_text(text.replace(old, new), "utf-8")
            with self.assertRaisesRegex(Failure, message):
                self.examiner.exam(file, 1)
