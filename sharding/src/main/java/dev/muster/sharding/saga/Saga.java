package dev.muster.sharding.saga;

import dev.muster.membership.wire.Pure;
import dev.muster.membership.wire.Unicode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The way of one workflow through its steps:
 *
 * <pre>
 *   NEW --start--&gt; RUNNING --the last step worked--&gt; DONE
 *                     |
 *                  a step was refused, or given up
 *                     v
 *                  UNDOING --nothing is left to undo--&gt; UNDONE
 * </pre>
 *
 * <p>At each step its owner runs the step's function, which says what to {@linkplain #waitsFor wait} for, and comes back with what has become of that. A
 * step is given up when its calls have failed too often, its deadline has passed, or a person wants so. If it is not clear whether it has worked, that is
 * found out first, by asking again.
 *
 * <p>Only the service can resolve a call with an unknown outcome. If the step's function stops returning the call, the
 * workflow is stuck. It is also stuck if a step has succeeded but its result cannot be put into the plan.
 *
 * <p>Steps are known by their names, as a release may have others than the one before. What comes next is the first step behind the last one done that is
 * not done itself. Where the code has no step of the name any more, the workflow is stuck until it has.
 *
 * <p>Not thread safe: the workflow's entity owns it.
 */
@Pure
public final class Saga {
    /** Reasons are truncated to this number of characters. */
    public static final int LONGEST_REASON = 500;

    private static final long LONGEST_PAUSE_MILLIS = 3_600_000;
    private static final int MOST_DOUBLINGS = 20;

    private final List<StepRule> rules;
    private Phase phase;
    private String step;
    private Awaited awaited;
    private int turn;
    private long sinceMillis;
    private int failures;
    private String trouble;
    private boolean isStuck;
    private boolean isUnclear;
    private String undoBecause;
    private final List<String> done;
    private final List<String> early;
    /** The function of the step is to be run now. */
    private boolean isToBegin;

    /**
     * One that goes on from what is stored.
     *
     * @param rules the steps of this release, in their order
     */
    public Saga(List<StepRule> rules, Progress stored) {
        this.rules = rules;
        this.phase = stored.phase();
        this.step = stored.step();
        this.awaited = stored.awaited();
        this.turn = stored.turn();
        this.sinceMillis = stored.sinceMillis();
        this.failures = stored.failures();
        this.trouble = stored.trouble();
        this.isStuck = stored.isStuck();
        this.isUnclear = stored.isUnclear();
        this.undoBecause = stored.undoBecause();
        this.done = new ArrayList<>(stored.done());
        this.early = new ArrayList<>(stored.early());
    }

    /** What is to be stored. */
    public Progress progress() {
        return new Progress(
                phase,
                step,
                awaited,
                turn,
                sinceMillis,
                failures,
                trouble,
                isStuck,
                isUnclear,
                undoBecause,
                done,
                early);
    }

    /** Whether the function of the present step is to be run: that which undoes it, if the phase is {@link Phase#UNDOING}. */
    public boolean isToBegin() {
        return isToBegin;
    }

    /** Begins with the first step. */
    public void start(long nowMillis) {
        phase = Phase.RUNNING;
        goOn(nowMillis);
    }

    /** The function of the present step was run, and it is to wait for something. */
    public void waitsFor(Awaited what, long nowMillis) {
        if (isUnresolved() && what != Awaited.CALL) {
            fail("the step [" + step + "] no longer makes its call, and an earlier attempt may have succeeded", true);
            return;
        }
        isToBegin = false;
        awaited = what;
        boolean isMended = isStuck && !isUnclear; // otherwise that shows only when the call has returned
        if (isMended && (undoBecause.isEmpty() || what == Awaited.TIME)) {
            failures = 0;
            trouble = "";
            isStuck = false;
        }
        boolean hasArrived = !isUnclear && early.remove(step);
        if (hasArrived && what == Awaited.VALUE) {
            worked(turn, nowMillis);
        }
    }

    /** The step's function has refused to go on. That says nothing about the outcome of an earlier attempt. */
    public void declined(String reason, long nowMillis) {
        if (isUnresolved()) {
            giveUp(reason, nowMillis);
            fail("an earlier attempt at [" + step + "] may have succeeded, and the step now refuses: " + reason, true);
        } else {
            refused(turn, reason, nowMillis);
        }
    }

    private boolean isUnresolved() {
        return phase == Phase.RUNNING && isUnclear;
    }

    /** What a turn was about has worked. */
    public void worked(int ofTurn, long nowMillis) {
        if (isLate(ofTurn)) {
            return;
        }
        isToBegin = false;
        if (phase == Phase.UNDOING) {
            done.remove(step);
            undo(nowMillis);
            return;
        }
        done.add(step);
        early.remove(step);
        StepRule rule = rule(step);
        boolean canBeLeft = next() == null && (rule == null || !rule.hasUndo());
        if (undoBecause.isEmpty() || canBeLeft) {
            undoBecause = "";
            goOn(nowMillis);
        } else {
            undo(nowMillis);
        }
    }

    /** What a turn was about was refused, so that it is clear that it has not worked. */
    public void refused(int ofTurn, String reason, long nowMillis) {
        if (isLate(ofTurn)) {
            return;
        }
        if (phase == Phase.UNDOING) {
            fail(reason, true);
            return;
        }
        if (progress().hasUnkeptResult()) {
            fail("the call of [" + step + "] succeeded, but was refused when it was repeated: " + reason, true);
            return;
        }
        if (undoBecause.isEmpty()) {
            undoBecause = readable(reason);
        }
        undo(nowMillis);
    }

    /**
     * A call has failed, and it is not clear whether it has worked.
     *
     * @param before the number of failures when it began
     */
    public void failed(int ofTurn, int before, String reason) {
        if (isLate(ofTurn) || awaited != Awaited.CALL || before != failures) {
            return;
        }
        isUnclear = true;
        StepRule rule = rule(step);
        if (phase == Phase.RUNNING && undoBecause.isEmpty() && rule != null && failures + 1 >= rule.attempts()) {
            undoBecause = readable(reason);
        }
        fail(
                reason,
                phase == Phase.UNDOING || !undoBecause.isEmpty() || progress().hasUnkeptResult());
    }

    /** The function of the present step cannot be run. */
    public void blocked(String reason) {
        fail(reason, true);
    }

    /**
     * The current step has succeeded, but its result cannot be put into the plan. The owner offers the result again
     * after each pause.
     *
     * @param mayCallAgain whether a call is repeated automatically if its result is lost in the meantime. The reply of
     *     an entity is never lost, because the receiver stores it
     */
    public void unkept(String reason, boolean mayCallAgain) {
        Awaited next = awaited == Awaited.ANSWER ? Awaited.ANSWER : mayCallAgain ? Awaited.RETRY : Awaited.NONE;
        isUnclear = true;
        if (!early.contains(step)) {
            early.add(step);
        }
        fail(reason, true);
        awaited = next;
    }

    private void fail(String reason, boolean needsHelp) {
        isToBegin = false;
        failures++;
        trouble = readable(reason);
        isStuck = needsHelp;
        awaited = Awaited.RETRY;
    }

    /** The time has come for which a turn waits. */
    public void due(int ofTurn, long nowMillis) {
        if (isLate(ofTurn)) {
            return;
        }
        if (rule(step) == null) {
            missing();
        } else if (awaited == Awaited.RETRY || awaited == Awaited.VALUE) {
            begin(); // a new release may no longer wait for the signal
        } else if (awaited == Awaited.CALL) {
            failed(ofTurn, failures, "no answer in time");
        } else if (awaited == Awaited.TIME) {
            worked(ofTurn, nowMillis);
        } else if (progress().hasUnkeptResult()) {
            failures++;
        }
    }

    /** The deadline of a turn has passed. */
    public void late(int ofTurn, String reason, long nowMillis) {
        if (!isLate(ofTurn) && phase == Phase.RUNNING) {
            giveUp(reason, nowMillis);
        }
    }

    /** Takes back what is done, but not before it is clear what has become of the present step. */
    public void giveUp(String reason, long nowMillis) {
        boolean isOpen = awaited == Awaited.ANSWER || awaited == Awaited.CALL || isUnclear;
        if (!isOpen) {
            refused(turn, reason, nowMillis);
        } else if (undoBecause.isEmpty()) {
            undoBecause = readable(reason);
        }
    }

    /** Gives up at a step that is known to have succeeded, so that it is compensated too. */
    public void giveUpAfterSuccess(String reason, long nowMillis) {
        if (undoBecause.isEmpty()) {
            undoBecause = readable(reason);
        }
        worked(turn, nowMillis);
    }

    /** Whether the value that a step waits for may come now. It may come before the step. */
    public boolean takes(String name) {
        return phase == Phase.RUNNING
                && undoBecause.isEmpty()
                && !early.contains(name)
                && !done.contains(name)
                && (name.equals(step)
                        ? awaited != Awaited.ANSWER && awaited != Awaited.CALL && !isUnclear
                        : indexOf(name) > indexOf(step));
    }

    /** That value has arrived and needs no further handling. */
    public void received(String name, long nowMillis) {
        if (name.equals(step)) {
            worked(turn, nowMillis);
        } else {
            early.add(name);
        }
    }

    /**
     * Whether a person may take the present step as done. Not while its answer is on its way in good order: that may be a refusal, which would come
     * after the next steps.
     */
    public boolean maySkip() {
        return isStuck || (awaited != Awaited.ANSWER && awaited != Awaited.CALL);
    }

    /** Tries again now. */
    public void retry() {
        begin();
    }

    /** In how many milliseconds the next attempt is to be. */
    public long pauseMillis() {
        StepRule rule = rule(step);
        long first = rule == null ? 1000 : rule.pauseMillis();
        long pause = Math.min(first, LONGEST_PAUSE_MILLIS) << Math.min(Math.max(0, failures - 1), MOST_DOUBLINGS);
        return Math.max(first, Math.min(pause, LONGEST_PAUSE_MILLIS));
    }

    private boolean isLate(int ofTurn) {
        return ofTurn != turn || phase == Phase.DONE || phase == Phase.UNDONE;
    }

    private void goOn(long nowMillis) {
        StepRule next = next();
        if (next == null) {
            end(Phase.DONE, nowMillis);
        } else {
            comeTo(next.name(), nowMillis);
        }
    }

    private void undo(long nowMillis) {
        phase = Phase.UNDOING;
        while (!done.isEmpty()) {
            String last = done.get(done.size() - 1);
            StepRule rule = rule(last);
            if (rule == null || rule.hasUndo()) {
                comeTo(last, nowMillis);
                return;
            }
            done.remove(last);
        }
        end(Phase.UNDONE, nowMillis);
    }

    private void end(Phase end, long nowMillis) {
        enter("", nowMillis);
        phase = end;
        awaited = Awaited.NONE;
    }

    private void comeTo(String next, long nowMillis) {
        enter(next, nowMillis);
        begin();
    }

    private void enter(String next, long nowMillis) {
        step = next;
        turn++;
        sinceMillis = nowMillis;
        failures = 0;
        trouble = "";
        isStuck = false;
        isUnclear = false;
        isToBegin = false;
    }

    private void begin() {
        isToBegin = rule(step) != null;
        if (!isToBegin) {
            awaited = Awaited.RETRY;
            missing();
        }
    }

    /** It waits for the same as before, which comes again. */
    private void missing() {
        failures++;
        trouble = missing(step);
        isStuck = true;
    }

    /** What is wrong with a workflow at a step that the code does not have any more. */
    public static String missing(String step) {
        return "this release has no step [" + step + "]";
    }

    /** The first step behind the last known one that is done, and not done itself; null if there is none. */
    private @Nullable StepRule next() {
        int index = -1;
        for (int last = done.size() - 1; last >= 0 && index < 0; last--) {
            index = indexOf(done.get(last));
        }
        return rules.subList(index + 1, rules.size()).stream()
                .filter(rule -> !done.contains(rule.name()))
                .findFirst()
                .orElse(null);
    }

    private @Nullable StepRule rule(String name) {
        int index = indexOf(name);
        return index < 0 ? null : rules.get(index);
    }

    private int indexOf(String name) {
        for (int index = 0; index < rules.size(); index++) {
            if (rules.get(index).name().equals(name)) {
                return index;
            }
        }
        return -1;
    }

    private static String readable(String reason) {
        return reason.isBlank() ? "no reason was given" : Unicode.truncate(reason, LONGEST_REASON);
    }
}
