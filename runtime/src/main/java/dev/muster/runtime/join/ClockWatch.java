package dev.muster.runtime.join;

import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Repeats the join's {@link ClockCheck} while a node runs. The members are the reference and not the store, whose wrong
 * clock would make every node unready. Thread safe.
 */
final class ClockWatch {
    static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final int ASKED_MEMBERS = 8;
    /** With one answer, either clock may be the wrong one. */
    private static final int MIN_ANSWERS = 2;

    private final JoinHandshake handshake;
    private final Membership membership;
    private final AcceptedRisks accepted;
    private volatile Optional<String> fault = Optional.empty();

    ClockWatch(JoinHandshake handshake, Membership membership, AcceptedRisks accepted) {
        this.handshake = handshake;
        this.membership = membership;
        this.accepted = accepted;
    }

    /** Returns what the last comparison has found. */
    Optional<String> fault() {
        return fault;
    }

    void compare() {
        List<NodeId> others = new ArrayList<>(membership.members().stream()
                .filter(member -> member.status() == Member.Status.UP && member.isReachable())
                .map(Member::node)
                .toList());
        others.remove(membership.self().node());
        if (others.size() < MIN_ANSWERS) {
            fault = Optional.empty();
            return;
        }
        Collections.shuffle(others);
        List<NodeId> asked = others.subList(0, Math.min(ASKED_MEMBERS, others.size()));
        ClockCheck clocks = new ClockCheck();
        CompletableFuture<?> unused = CompletableFuture.allOf(asked.stream()
                        .map(member -> handshake.readClock(member, clocks).toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .whenComplete((answered, failure) -> {
                    if (clocks.answerCount() >= MIN_ANSWERS) {
                        fault = clocks.findRiskOfMember(asked)
                                .filter(risk -> !accepted.contains(risk))
                                .map(Risk::description);
                    }
                });
    }
}
