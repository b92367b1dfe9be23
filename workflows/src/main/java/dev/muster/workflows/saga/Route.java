package dev.muster.workflows.saga;

import dev.muster.membership.wire.Pure;
import dev.muster.workflows.saga.RouteState.Exit;
import dev.muster.workflows.saga.RouteState.Visit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the next step of a workflow whose graph may have changed since it took its earlier steps.
 *
 * <p>The route is the list of steps that the workflow has visited, each with the edge by which it left. An edge that
 * {@linkplain StepGraph#closesLoop closes a loop} begins a new <em>round</em> and removes the loop's visits. Within one
 * release, a workflow therefore never arrives at a step that is on its route. If it does after a release, a step that
 * could run only once is passed over. The next step is <em>open</em>, and an operator has to name it, in these cases:
 *
 * <ul>
 *   <li>The step was part of a loop, so the edge may or may not mean another round.
 *   <li>The step is a decision, and the edge that it took is unknown or no longer declared.
 *   <li>A step that lay ahead of the workflow now lies behind it.
 *   <li>The current step is missing, and nothing that was stored shows what follows it.
 *   <li>The step may have replaced one whose branches stand, and would repeat their effects.
 * </ul>
 */
@Pure
final class Route {
    private static final String START = "";

    private final StepGraph graph;
    private final List<Visit> visits;
    private @Nullable Visit current;
    private List<Prospect> prospects;
    private @Nullable String target;
    private boolean isTargetNamed;
    private boolean isWaiting;
    private List<Visit> endedByDetour;

    private Route(StepGraph graph, RouteState stored) {
        this.graph = graph;
        this.visits = new ArrayList<>(stored.visits());
        this.current = stored.current();
        this.prospects = stored.prospects();
        this.target = stored.target();
        this.isTargetNamed = stored.isTargetNamed();
        this.isWaiting = stored.isWaiting();
        this.endedByDetour = stored.endedByDetour();
    }

    /** Restores a route. An earlier version of Muster stored only the completed steps, and not their edges. */
    static Route restore(StepGraph graph, RouteState stored, SagaProgress progress, FlowState flow) {
        Route route = new Route(graph, stored);
        if (stored.visits().isEmpty() && !progress.step().isEmpty()) {
            boolean isOnRetiredPath = graph.find(progress.step()) != null && !graph.isReachable(progress.step());
            route.visits.add(new Visit(START, null, Exit.IN_ORDER, false, false));
            for (String step : progress.done()) {
                // A step that has failed counts as completed while it is being compensated.
                boolean hasFailed = progress.phase() == SagaPhase.UNDOING && step.equals(progress.step());
                if (!hasFailed && !graph.isRepeatable(step)) {
                    StepPolicy policy = graph.find(step);
                    boolean mayHaveLooped =
                            (policy == null || !policy.hasCompensation()) && (isOnRetiredPath || flow.passOf(step) > 1);
                    route.visits.add(new Visit(step, null, Exit.IN_ORDER, mayHaveLooped, false));
                }
            }
            route.isWaiting = progress.awaited() == AwaitedInput.VALUE;
        }
        return route;
    }

    RouteState toStored(String step) {
        return current == null && graph.find(step) != null
                ? new RouteState(
                        List.copyOf(visits),
                        describe(step),
                        Prospect.allOf(graph, step),
                        target,
                        isTargetNamed,
                        isWaiting,
                        endedByDetour)
                : new RouteState(
                        List.copyOf(visits), current, prospects, target, isTargetNamed, isWaiting, endedByDetour);
    }

    Route copy() {
        return new Route(graph, toStored(START));
    }

    private Visit describe(String step) {
        Exit exit = exitOf(step);
        return new Visit(
                step, exit == Exit.DECISION ? null : graph.successorOf(step), exit, graph.isRepeatable(step), false);
    }

    private Exit exitOf(String step) {
        return graph.isDecision(step) ? Exit.DECISION : graph.isJump(step) ? Exit.JUMP : Exit.IN_ORDER;
    }

    boolean isWaiting() {
        return isWaiting;
    }

    void setWaiting(boolean waits) {
        isWaiting = waits;
    }

    /** Returns whether a step is on the route and will not run again. */
    boolean isPassedForGood(String step) {
        int index = indexOf(step);
        return index >= 0
                && !visits.get(index).wasConditionFalse()
                && !visits.get(index).isInLoop()
                && !endedByDetour.contains(visits.get(index))
                && !graph.isRepeatable(step);
    }

    /** Sets the step that follows the current one, whatever the graph declares. */
    void nameTarget(String named) {
        target = named;
        isTargetNamed = true;
    }

    /** Records that the current step has ended without failing, and the step that it has chosen, if any. */
    void onStepPassed(String step, @Nullable String chosen, boolean wasConditionFalse) {
        endedByDetour = List.of();
        if (!isTargetNamed) {
            target = graph.isDecision(step) ? chosen : null;
        }
        boolean isInLoop = graph.isRepeatable(step) || (current != null && current.isInLoop());
        visits.add(new Visit(step, graph.isDecision(step) ? target : null, exitOf(step), isInLoop, wasConditionFalse));
    }

    /**
     * Records the round that a failure transition would end. Before the step is resolved, a release may remove that
     * edge, and the step may succeed after all.
     */
    void onDetourPending(String step, String detour) {
        Route taken = copy();
        taken.beginRoundIfLoop(step, detour);
        endedByDetour =
                visits.stream().filter(visit -> !taken.visits.contains(visit)).toList();
    }

    /** Records that the current step has failed. If the detour can lead back to it, it stays free to run again. */
    void onDetour(String step, String detour) {
        visits.removeAll(endedByDetour);
        endedByDetour = List.of();
        if (!detour.equals(step) && (detour.equals(StepGraph.END) || !graph.canReach(detour, step))) {
            visits.add(new Visit(step, detour, Exit.FAILURE, false, false));
        }
        target = detour;
        isTargetNamed = false;
    }

    /** Returns whether the current step can be left without a target. */
    boolean hasOneSuccessor(String step) {
        return isMissing(step) ? findPredecessor(step) != null || storedSuccessor() != null : !graph.isDecision(step);
    }

    /** Leaves the current step. If the result is open, this route is in an undefined state, so use a {@link #copy}. */
    NextStep advance(String step) {
        if (target == null && !hasOneSuccessor(step)) {
            return NextStep.open("this release does not determine what follows [" + step + "]");
        }
        String from = step;
        if (target == null && isMissing(step)) {
            String predecessor = findPredecessor(step);
            if (predecessor == null) {
                nameTarget(Objects.requireNonNull(storedSuccessor()));
            } else {
                from = predecessor;
            }
        }
        String next = target == null ? graph.successorOf(from) : target;
        List<String> missed = isTargetNamed ? List.of() : findMissedSteps(step, from, next);
        if (!missed.isEmpty()) {
            return NextStep.open(
                    "the workflow would miss " + missed + ", which this release has moved before [" + step + "]");
        }

        if (target == null && isRedirectedBack(step, next)) {
            return changedLoop(next);
        }
        // The jump of an operator is not an edge of the graph, so a step that is passed over later does not follow it.
        String edge = isTargetNamed && !isMissing(step) ? graph.successorOf(step) : next;
        visits.replaceAll(visit -> visit.step().equals(step) && !visit.isChosen()
                ? new Visit(
                        step,
                        edge,
                        isTargetNamed ? Exit.JUMP : visit.exit(),
                        visit.isInLoop(),
                        visit.wasConditionFalse())
                : visit);
        if (isMissing(step) && current != null && current.exit() == Exit.JUMP && next.equals(current.next())) {
            // The missing step may have closed a loop that the workflow had entered in the middle.
            graph.stepsAhead(next).forEach(this::forgetRoundFrom);
        }
        if (isTargetNamed) {
            // A jump back to a step that was missed does not begin a new round.
            from = isMissing(step) || graph.allTargets(step).contains(next) ? step : START;
            forgetRoundFrom(next);
        }
        current = null;
        prospects = List.of();
        target = null;
        isTargetNamed = false;
        isWaiting = false;
        return follow(from, next);
    }

    /** Returns whether a release has put {@code next} where the workflow would have tried a failed step again. */
    boolean isRedirectedFrom(String failed, String step, String next) {
        if (next.equals(StepGraph.END) || next.equals(failed) || graph.canReach(next, failed)) {
            return false;
        }
        if (current != null && failed.equals(current.next()) && (target == null || isTargetNamed)) {
            return true;
        }
        // Only the edge of the current step is stored, so the graph has to show what a retired step has given way to.
        boolean isDeclaredInItsPlace = graph.declaredAfter(next).equals(failed)
                && graph.successorOf(next).equals(graph.successorOf(failed));
        boolean isAnotherTry = graph.targetsAfterFailure(next).stream()
                .anyMatch(detour ->
                        detour.equals(step) || (!detour.equals(StepGraph.END) && graph.canReach(detour, step)));
        return !graph.isReachable(failed) && (isDeclaredInItsPlace || isAnotherTry);
    }

    boolean isTargetNamed() {
        return isTargetNamed;
    }

    /** Like {@link #advance}, but also passes the choices, and the steps whose condition is false. */
    NextStep advanceToAction(String step, Function<String, NextStep> lookahead) {
        NextStep found = advance(step);
        Set<String> passed = new HashSet<>();
        for (String next = found.step();
                next != null && graph.find(next) != null && passed.add(next);
                next = found.step()) {
            NextStep after = lookahead.apply(next);
            String following = after.step();
            found = following == null || following.equals(next) ? after : follow(next, following);
        }
        return found;
    }

    /** Follows an edge, and passes over visited steps. This ends, because each cycle has an edge that closes a loop. */
    private NextStep follow(String source, String firstTarget) {
        String from = source;
        String next = firstTarget;
        while (!next.equals(StepGraph.END)) {
            beginRoundIfLoop(from, next);
            int index = indexOf(next);
            if (index < 0) {
                break;
            }
            Visit visit = visits.get(index);
            if (visit.wasConditionFalse()) {
                visits.remove(index);
                break;
            }
            if (visit.isInLoop()) {
                return changedLoop(next);
            }
            from = next;
            next = visit.isChosen() || graph.isDecision(from) ? visit.next() : graph.successorOf(from);
            List<String> declared =
                    visit.exit() == Exit.FAILURE ? graph.targetsAfterFailure(from) : graph.targetsAfterSuccess(from);
            if (next == null || !declared.contains(next)) {
                return NextStep.open(
                        "this release leads back to [" + from + "], and lacks the transition that was chosen there");
            }
        }
        return NextStep.at(next);
    }

    /** Removes the visits of a loop if the given edge closes it. */
    private void beginRoundIfLoop(String from, String next) {
        if (graph.closesLoop(from, next)) {
            forgetRoundFrom(next);
            Set<String> body = graph.loopBody(from, next);
            visits.removeIf(visit ->
                    body.contains(visit.step()) && (visit.exit() == Exit.FAILURE || graph.isRepeatable(visit.step())));
        }
    }

    private static NextStep changedLoop(String step) {
        return NextStep.open("a release or a skip has changed the loop of [" + step
                + "], so it is unclear whether that step should run again");
    }

    /** Returns whether an edge that led on within the round now leads to a step that has already run in it. */
    private boolean isRedirectedBack(String step, String next) {
        String earlier = storedSuccessor();
        return earlier != null
                && !earlier.equals(next)
                && graph.find(step) != null
                && !graph.closesLoop(step, earlier)
                && graph.stepsAhead(next).contains(earlier)
                && indexOf(next) > 0
                && visits.get(indexOf(next)).isInLoop()
                && !visits.get(indexOf(next)).wasConditionFalse();
    }

    private void forgetRoundFrom(String step) {
        int index = indexOf(step);
        if (index > 0) {
            visits.subList(index, visits.size()).removeIf(Visit::isInLoop);
        }
    }

    private List<String> findMissedSteps(String step, String from, String next) {
        boolean hasFailed = indexOf(step) < 0 || visits.get(indexOf(step)).exit() == Exit.FAILURE;
        List<String> missed = new ArrayList<>();
        for (Prospect prospect : prospects) {
            if (prospect.isFailure() == hasFailed) {
                for (String other : prospect.findMissed(graph, from, next)) {
                    if (indexOf(other) < 0 && !missed.contains(other)) {
                        missed.add(other);
                    }
                }
            }
        }
        return missed;
    }

    /** Returns whether another step has to act after this one, whatever the conditions and choices on the way yield. */
    boolean mustActAfter(String step) {
        return !isTargetNamed && !isMissing(step) && !graph.canEndAfter(step, this::isPassedForGood);
    }

    /** Returns the step whose only edge led to a missing step, and so now leads to whatever has taken its place. */
    private @Nullable String findPredecessor(String missing) {
        if (current != null && current.exit() != Exit.IN_ORDER) {
            return null;
        }
        String later = missing;
        for (int index = visits.size() - 1; index >= 0; index--) {
            Visit visit = visits.get(index);
            if (visit.step().equals(missing)) {
                continue;
            }
            boolean ledThere = visit.next() == null ? graph.isSequence() : later.equals(visit.next());
            if (!ledThere || visit.isChosen() || graph.isDecision(visit.step())) {
                return null;
            }
            if (!isMissing(visit.step())) {
                return visit.step();
            }
            if (visit.exit() == Exit.JUMP) {
                return null;
            }
            later = visit.step();
        }
        return null;
    }

    private @Nullable String storedSuccessor() {
        String next = current == null ? null : current.next();
        return next == null || isMissing(next) ? null : next;
    }

    private boolean isMissing(String step) {
        return !step.isEmpty() && graph.find(step) == null;
    }

    private int indexOf(String step) {
        int index = visits.size() - 1;
        while (index >= 0 && !visits.get(index).step().equals(step)) {
            index--;
        }
        return index;
    }
}
