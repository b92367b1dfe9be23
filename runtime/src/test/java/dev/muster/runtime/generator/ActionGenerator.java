package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Action.Trouble;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Generates random actions from the features of one seed. */
final class ActionGenerator {
    private static final int MAX_DEPTH = 3;
    private static final List<String> REMINDER_NAMES = List.of("r1", "r2", "r3");

    private final RandomGenerator random;
    private final Set<Feature> features;
    private final List<Address> addresses = new ArrayList<>();
    private final double erasureRate;
    private final double troubleRate;
    private int bulkyMessagesLeft = 10;

    ActionGenerator(RandomGenerator random, Set<Feature> features) {
        this.random = random;
        this.features = features;
        this.erasureRate = pick(List.of(0.08, 0.2, 0.4));
        this.troubleRate = pick(List.of(0.08, 0.2, 0.4));
        int count = random.nextInt(1, 5);
        for (int index = 0; index < count; index++) {
            addresses.add(newAddress(String.valueOf((char) ('a' + index))));
        }
    }

    /** Creates a generator for the same entities as {@code other}, with random numbers of its own. */
    ActionGenerator(RandomGenerator random, ActionGenerator other) {
        this.random = random;
        this.features = other.features;
        this.erasureRate = other.erasureRate;
        this.troubleRate = other.troubleRate;
        addresses.addAll(other.addresses);
    }

    Address newAddress(String id) {
        return new Address(!features.contains(Feature.DURABLE) || sometimes(Feature.EVENT_SOURCED, 0.5), id);
    }

    Address address() {
        return pick(addresses);
    }

    String workflowId() {
        return pick(List.of("v", "w"));
    }

    /** Returns an action for a request from the workload. */
    Action action() {
        return action(0);
    }

    /** Returns an action that writes or rejects and has few follow-ups, for a workflow step or a consumer. */
    Action stepAction(boolean mayReject) {
        Outcome outcome = mayReject && sometimes(Feature.REJECTIONS, 0.25) ? Outcome.REJECT : Outcome.WRITE;
        return new Action(outcome, 1, List.of(), handlerTrouble(outcome, true), handlerDuration());
    }

    private Action action(int depth) {
        Outcome outcome = outcome();
        List<FollowUp> followUps = new ArrayList<>();
        if (depth < MAX_DEPTH && (outcome == Outcome.WRITE || outcome == Outcome.READ)) {
            for (int left = random.nextInt(MAX_DEPTH + 1 - depth); left > 0; left--) {
                addFollowUp(followUps, outcome == Outcome.WRITE, depth + 1);
            }
        }
        if (outcome == Outcome.DEFER) {
            followUps.add(completion());
        }
        // The model recognizes a write without events by the message or reminder that it stores.
        boolean isRecognizable = followUps.stream().anyMatch(FollowUp.Send.class::isInstance)
                || (!followUps.isEmpty() && followUps.get(followUps.size() - 1) instanceof FollowUp.Remind);
        int events = isRecognizable && chance(0.3) ? 0 : pick(List.of(1, 1, 1, 2, 3));
        return new Action(outcome, events, followUps, handlerTrouble(outcome, true), handlerDuration());
    }

    private Duration handlerDuration() {
        return sometimes(Feature.SLOW_HANDLERS, 0.15) ? Duration.ofMillis(between(2000, 12_000)) : Duration.ZERO;
    }

    private FollowUp completion() {
        boolean isBulky = has(Feature.FULL_OUTBOX) && bulkyMessagesLeft-- > 0;
        Action sending = new Action(
                Outcome.WRITE, 1, List.of(new FollowUp.Send(address(), Action.WRITE, null, isBulky)), Trouble.NONE);
        Action action = pick(List.of(Action.READ, Action.WRITE, sending));
        return new FollowUp.Completion(
                Duration.ofMillis(pick(List.of(20, 3000, 8000, 40_000))),
                chance(0.5),
                action.outcome() == Outcome.WRITE && chance(0.5),
                action);
    }

    private Outcome outcome() {
        if (sometimes(Feature.ERASURE, erasureRate)) {
            return Outcome.ERASE;
        } else if (sometimes(Feature.REJECTIONS, 0.1)) {
            return Outcome.REJECT;
        } else if (sometimes(Feature.DEFERRED_REPLIES, 0.2)) {
            return Outcome.DEFER;
        }
        return chance(0.12) ? Outcome.READ : Outcome.WRITE;
    }

    private void addFollowUp(List<FollowUp> followUps, boolean isWrite, int depth) {
        if (isWrite && sometimes(Feature.OUTBOX, 0.6)) {
            Action response = sometimes(Feature.RESPONSE_HANDLERS, 0.6) ? action(depth) : null;
            boolean isBulky = sometimes(Feature.FULL_OUTBOX, 0.8) && bulkyMessagesLeft-- > 0;
            followUps.add(new FollowUp.Send(address(), action(depth), response, isBulky));
        } else if (isWrite && sometimes(Feature.REMINDERS, 0.5)) {
            String name = pick(REMINDER_NAMES);
            followUps.add(
                    chance(0.2)
                            ? new FollowUp.CancelReminder(name)
                            : new FollowUp.Remind(name, delay(), action(depth)));
        } else if (isWrite && sometimes(Feature.REPEATING_REMINDERS, 0.3)) {
            Outcome outcome = sometimes(Feature.ERASURE, erasureRate) ? Outcome.ERASE : Outcome.WRITE;
            List<FollowUp> sends = outcome == Outcome.WRITE && sometimes(Feature.OUTBOX, 0.3)
                    ? List.of(new FollowUp.Send(address(), action(MAX_DEPTH), null, false))
                    : List.of();
            Action action = new Action(outcome, 1, sends, handlerTrouble(outcome, false));
            followUps.add(new FollowUp.Remind(pick(REMINDER_NAMES), null, action));
        } else if (isWrite && sometimes(Feature.WORKFLOWS, 0.15)) {
            followUps.add(new FollowUp.StartWorkflow(workflowId()));
        } else {
            FollowUp unstored = unstoredFollowUp(depth);
            if (unstored != null) {
                followUps.add(isWrite && sometimes(Feature.THEN_RUN, 0.5) ? new FollowUp.ThenRun(unstored) : unstored);
            }
        }
    }

    private @Nullable FollowUp unstoredFollowUp(int depth) {
        if (sometimes(Feature.TIMERS, 0.5)) {
            return new FollowUp.Timer(delay(), action(depth));
        } else if (sometimes(Feature.PIPES, 0.6)) {
            return new FollowUp.Pipe(delay(), action(depth));
        }
        return sometimes(Feature.TELLS, 0.5) ? new FollowUp.Tell(address(), action(depth)) : null;
    }

    private Trouble handlerTrouble(Outcome outcome, boolean mayReject) {
        if (mayReject && sometimes(Feature.REJECTIONS, 0.08)) {
            return new Trouble(Site.REJECTION, 1);
        }
        return trouble(
                switch (outcome) {
                    case WRITE -> List.of(Site.HANDLER, Site.HANDLER, Site.APPLY, Site.REPLY_FUNCTION, Site.THEN_RUN);
                    case ERASE -> List.of(Site.HANDLER, Site.REPLY_FUNCTION, Site.THEN_RUN);
                    case READ, REJECT, DEFER -> List.of(Site.HANDLER);
                });
    }

    /** Returns trouble at one of the sites, or none. */
    Trouble trouble(List<Site> sites) {
        if (sometimes(Feature.BROKEN_CODE, troubleRate / 2)) {
            return new Trouble(pick(sites), Trouble.UNTIL_REPAIRED);
        }
        return sometimes(Feature.FAILING_CODE, troubleRate)
                ? new Trouble(pick(sites), random.nextInt(1, 5))
                : Trouble.NONE;
    }

    /** Returns up to 100 seconds, with each order of magnitude from a millisecond equally likely. */
    Duration delay() {
        return Duration.ofMillis(chance(0.1) ? 0 : (long) StrictMath.pow(100_000, random.nextDouble()));
    }

    boolean isLossless() {
        return Feature.areLossless(features);
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    boolean sometimes(Feature feature, double probability) {
        return has(feature) && chance(probability);
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
