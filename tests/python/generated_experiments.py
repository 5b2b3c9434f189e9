"""The experiments that each generated program undergoes, and their outcomes. See test_generated.py.

A program has two series of calls. The head is its history. The tail shows whether a member has the right state.
"""
import enum
import random
import tempfile
from pathlib import Path
from typing import NamedTuple

from generated_logic import CHANGES, INITIAL_CHANGES, build_with
from generated_member import Member
from generated_oracle import READ, TIMER, Oracle, Step, random_calls
from generated_programs import Shape, class_of, random_shape

CALL_COUNT = 30  # In the head, and again in the tail.


class Outcome(enum.Enum):
    RIGHT = "right"
    RIGHT_WITH_MESSAGE = "right, with a message"
    WRONG_WITH_MESSAGE = "wrong, with a message"
    SILENTLY_WRONG = "silently wrong"
    UNLOADABLE = "saved, and cannot be loaded"
    CANNOT_ENCODE = "refused by the encoder"
    REFUSED_RIGHTLY = "refused, and would load wrongly"
    REFUSED_NEEDLESSLY = "refused, but would load rightly"
    NO_CHECKPOINT = "no checkpoint"
    NOT_VISIBLE = "the log does not show the change"
    PASSES = "passes"
    PASSES_WRONGLY = "passes wrongly"
    SWITCHES = "switches"
    NO_VERDICT = "no verdict"


class Result(NamedTuple):
    seed: int
    shape: Shape
    change: str  # A key of CHANGES.
    initial_change: str  # A key of INITIAL_CHANGES.
    outcomes: dict[str, Outcome]  # By the name of the experiment.


def judge(is_right, messages):
    if is_right:
        return Outcome.RIGHT_WITH_MESSAGE if messages else Outcome.RIGHT
    return Outcome.WRONG_WITH_MESSAGE if messages else Outcome.SILENTLY_WRONG


class Program:
    def __init__(self, seed):
        rng = random.Random(seed)
        self.shape = random_shape(rng)
        self.cls = class_of(self.shape)
        self.change = rng.choice(self.shape.possible_changes)
        self.initial_change = rng.choice(list(INITIAL_CHANGES))
        middle, end = 1 + CALL_COUNT, 1 + 2 * CALL_COUNT
        oracle = Oracle(self.cls)
        self.head, self.head_answers = oracle.lead(random_calls(rng, range(1, middle)))
        self.tail, self.tail_answers = oracle.lead(
            [Step(middle, READ), *random_calls(rng, range(middle, end)), Step(end, READ)])

    def _answers_rightly(self, member):
        return member.follow(self.tail) == self.tail_answers

    def _judge_refusal(self, unchecked):
        if unchecked is None:
            return Outcome.CANNOT_ENCODE
        loader = Member(self.cls)
        loads_rightly = loader.load(unchecked) and self._answers_rightly(loader)
        return Outcome.REFUSED_NEEDLESSLY if loads_rightly else Outcome.REFUSED_RIGHTLY

    def load(self):
        """One member saves after the head, and another loads that snapshot. Both must answer as the oracle does."""
        saver = Member(self.cls)
        is_head_right = saver.follow(self.head) == self.head_answers
        snapshot = saver.save()
        unchecked = saver.save_unchecked() if snapshot is None else None
        is_saver_right = is_head_right and self._answers_rightly(saver)
        if snapshot is None:
            return self._judge_refusal(unchecked) if is_saver_right else judge(False, saver.messages)
        loader = Member(self.cls)
        if not loader.load(snapshot):
            return Outcome.UNLOADABLE
        is_loader_right = self._answers_rightly(loader)
        return judge(is_saver_right and is_loader_right, saver.messages + loader.messages)

    def _is_change_visible(self):
        """Whether the new build, on a plain instance, makes something else of the old build's log."""
        kept = Oracle(self.cls)
        kept.follow(self.head)
        with build_with(CHANGES[self.change]):
            replayed = Oracle(self.cls)
            for step in self.head:
                answer = replayed.answer(step)
                if step.method == TIMER and answer != step.deadline:
                    return True
            return replayed.follow(self.tail) != kept.follow(self.tail)

    def changed_logic(self, log, checkpoint):
        """A new build has one change of logic. If the log shows the change, the build must not pass its trial."""
        if not self._is_change_visible():
            return Outcome.NOT_VISIBLE
        with build_with(CHANGES[self.change]):
            verdict = Outcome(Member(self.cls).try_build(log, checkpoint))
        return Outcome.PASSES_WRONGLY if verdict is Outcome.PASSES else verdict

    def harmless_edit(self, log, checkpoint):
        """A new build behaves as the old one does, so it should pass its trial."""
        return Outcome(Member(self.cls).try_build(log, checkpoint))

    def restart(self, log, directory):
        """The member restarts with other initial values, and replays its log. It must keep the old values."""
        with build_with(INITIAL_CHANGES[self.initial_change]):
            member = Member(self.cls, directory)
            return judge(member.replay(log) and self._answers_rightly(member), member.messages)

    def join(self, log):
        """A member with other initial values joins with an empty directory. It must get the old values."""
        return self.restart(log, None)


def run_seed(seed):
    program = Program(seed)
    outcomes = {"load": program.load()}
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        old = Member(program.cls, directory)
        old.follow(program.head)
        checkpoint = old.checkpoint()
        if checkpoint is None:
            outcomes["change"] = outcomes["edit"] = Outcome.NO_CHECKPOINT
        else:
            outcomes["change"] = program.changed_logic(old.log, checkpoint)
            outcomes["edit"] = program.harmless_edit(old.log, checkpoint)
        outcomes["restart"] = program.restart(old.log, directory)
        outcomes["join"] = program.join(old.log)
    return Result(seed, program.shape, program.change, program.initial_change, outcomes)
