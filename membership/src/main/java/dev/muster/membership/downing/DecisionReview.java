package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Collectors;

/**
 * Evaluates a past downing decision again and describes it for an operator.
 *
 * @param decision the original decision
 * @param judgement the result of evaluating the decision's view with the current code
 */
public record DecisionReview(Decision decision, Judgement judgement) {
    /** Evaluates the view in {@code decision} again, with the strategy that was in effect then. */
    public static DecisionReview of(Decision decision) {
        return new DecisionReview(decision, Judgement.of(decision.picture(), decision.strategy()));
    }

    /**
     * Returns whether the view evaluates to the same result as it did originally. The victims of a crash cannot be
     * checked, because the view does not record process exits.
     */
    public boolean matchesOriginal() {
        boolean coversVictims = decision.ground() != Decision.Ground.SPLIT
                || wasTooSlow()
                || judgement.victims().containsAll(decision.victims());
        return coversVictims && judgement.equals(decision.judgement());
    }

    /**
     * Describes which node downed which members, and why. The console recognizes this text by a pattern, so its overall
     * shape must not change.
     */
    public String summary() {
        String victims = joinAddresses(decision.victims());
        String reason = switch (decision.ground()) {
            case CRASH -> "a quorum confirmed that its process had exited";
            case SPLIT ->
                (wasTooSlow() ? "it was too slow" : "it was unreachable")
                        + " and a quorum confirmed that its lease had expired";
            case LOST ->
                "it was on the losing side of a partition ("
                        + decision.strategy().name() + ")";
            case REMOVED -> "too many members had removed it, or might have, for it to obtain a lease again";
            case NO_LEASE -> "no quorum had renewed its lease for too long";
        };
        return decision.self().address() + " downed " + victims + ", as " + reason + ". It reached "
                + countReachableMembers() + " of "
                + decision.picture().census().present().size() + " members.";
    }

    private boolean wasTooSlow() {
        return decision.judgement().verdict() == Verdict.KEEP_ALL;
    }

    private int countReachableMembers() {
        Picture picture = decision.picture();
        SortedSet<NodeId> unreachable = picture.accused();
        unreachable.removeIf(picture::isHeard);
        if (!decision.isOwnEnd()) {
            unreachable.addAll(decision.victims());
        }
        return new Split(picture.census(), unreachable).reachable().size();
    }

    /**
     * Describes what this side would have done under each strategy, one line per strategy. Returns a single line if the
     * decision did not depend on the strategy.
     */
    public List<String> describeAlternatives() {
        if (decision.ground() == Decision.Ground.CRASH) {
            return List.of("every strategy: a member whose process has exited is removed");
        } else if (decision.judgement().verdict() == Verdict.KEEP_ALL) {
            return List.of("every strategy: a node that cannot obtain a lease shuts down");
        }
        List<String> lines = new ArrayList<>();
        for (Strategy strategy : comparisonStrategies()) {
            Judgement other = Judgement.of(decision.picture(), strategy);
            lines.add(describeStrategy(strategy) + ": " + describeOutcome(strategy, other));
        }
        return lines;
    }

    private static String describeStrategy(Strategy strategy) {
        if (strategy instanceof StaticQuorum quorum) {
            return quorum.name() + " of " + quorum.size();
        } else if (strategy instanceof KeepOldest oldest) {
            return oldest.name() + (oldest.ifAlone() == KeepOldest.IfAlone.KEEP ? " even if alone" : "");
        } else if (strategy instanceof KeepReferee referee) {
            return referee.name() + " " + referee.referee();
        }
        return strategy.name();
    }

    private static String describeOutcome(Strategy strategy, Judgement judgement) {
        String victims = "downs " + joinAddresses(judgement.victims());
        return switch (judgement.verdict()) {
            case KEEP_ALL -> "downs no member";
            case DOWN_UNREACHABLE ->
                strategy instanceof LeaseMajority
                        ? victims + " if it acquires the external lease, otherwise shuts down"
                        : victims;
            case DOWN_REACHABLE -> "this side shuts down";
            case DOWN_ALL -> "both sides shut down";
        };
    }

    /**
     * Returns every strategy with settings that suit this cluster: the static quorum is a majority of the members, and
     * the referee is the oldest member.
     */
    private List<Strategy> comparisonStrategies() {
        Census census = decision.picture().census();
        List<Strategy> strategies = new ArrayList<>();
        strategies.add(new KeepMajority(""));
        strategies.add(new StaticQuorum(census.settled().size() / 2 + 1, ""));
        strategies.add(new KeepOldest(KeepOldest.IfAlone.DOWN, ""));
        strategies.add(new KeepOldest(KeepOldest.IfAlone.KEEP, ""));
        census.voters().stream()
                .min(Comparator.comparingInt(Voter::age))
                .ifPresent(
                        oldest -> strategies.add(new KeepReferee(oldest.node().contactPoint(), 1)));
        strategies.add(new DownAll());
        strategies.add(new LeaseMajority("", Duration.ZERO, Duration.ZERO));
        return strategies;
    }

    private static String joinAddresses(Collection<NodeId> nodes) {
        return nodes.stream().map(NodeId::address).collect(Collectors.joining(", "));
    }
}
