package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.sbr.DownAllNodes;
import org.apache.pekko.cluster.sbr.DowningStrategy;
import org.apache.pekko.util.Version;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Runs the equivalent strategy of Pekko's split-brain resolver on a split. Those classes are package-private in Scala
 * but accessible from Java.
 */
final class PekkoStrategyAdapter {
    private static final String DATA_CENTER = "default";
    private static final UniqueAddress SOMEBODY = addressOf(new NodeId("somebody", 1, 1));

    private PekkoStrategyAdapter() {}

    static Verdict decide(Strategy strategy, Split split) {
        DowningStrategy pekkos = of(strategy);
        for (Voter voter : split.census().voters()) {
            if (split.unreachable().contains(voter.node())) {
                pekkos.addUnreachable(memberOf(voter));
            } else {
                pekkos.addReachable(memberOf(voter));
            }
        }
        String decision = pekkos.decide().toString();
        return switch (decision) {
            case "DownUnreachable" -> Verdict.DOWN_UNREACHABLE;
            case "DownReachable" -> Verdict.DOWN_REACHABLE;
            case "DownAll" -> Verdict.DOWN_ALL;
            default -> throw new AssertionError("unexpected " + decision);
        };
    }

    private static DowningStrategy of(Strategy strategy) {
        if (strategy instanceof KeepMajority majority) {
            return new org.apache.pekko.cluster.sbr.KeepMajority(DATA_CENTER, role(majority.role()), SOMEBODY);
        } else if (strategy instanceof StaticQuorum quorum) {
            return new org.apache.pekko.cluster.sbr.StaticQuorum(
                    DATA_CENTER, quorum.size(), role(quorum.role()), SOMEBODY);
        } else if (strategy instanceof KeepOldest oldest) {
            boolean isDownedAlone = oldest.ifAlone() == KeepOldest.IfAlone.DOWN;
            return new org.apache.pekko.cluster.sbr.KeepOldest(
                    DATA_CENTER, isDownedAlone, role(oldest.role()), SOMEBODY);
        } else if (strategy instanceof DownAll) {
            return new DownAllNodes(DATA_CENTER, SOMEBODY);
        }
        throw new AssertionError("Pekko has no " + strategy);
    }

    private static Option<String> role(String role) {
        return role.isEmpty() ? Option.empty() : Option.apply(role);
    }

    private static Member memberOf(Voter voter) {
        Set<String> roles = new HashSet<>(voter.roles());
        roles.add("dc-" + DATA_CENTER);
        return new Member(
                addressOf(voter.node()),
                voter.age(),
                statusOf(voter.phase()),
                CollectionConverters.asScala(roles).toSet(),
                Version.Zero());
    }

    private static UniqueAddress addressOf(NodeId node) {
        return new UniqueAddress(new Address("pekko", "system", node.host(), node.port()), node.uid());
    }

    private static MemberStatus statusOf(Phase phase) {
        return switch (phase) {
            case JOINING -> MemberStatus.joining();
            case WEAKLY_UP -> MemberStatus.weaklyUp();
            case UP -> MemberStatus.up();
            case LEAVING -> MemberStatus.leaving();
            case EXITING -> MemberStatus.exiting();
            case DOWN -> MemberStatus.down();
        };
    }
}
