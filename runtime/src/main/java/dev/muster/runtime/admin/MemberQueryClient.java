package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.pattern.Patterns;

/**
 * Sends an admin query to the {@link AdminActor} of several members in parallel, merges their rows, and lists the
 * members that did not reply. Thread safe.
 */
public final class MemberQueryClient {
    /** The members are queried in parallel, so this also bounds the whole query. */
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);

    private final ActorSystem<?> system;

    /**
     * A member that contributed no rows. The reason is phrased to follow the address, as in "did not answer within 3
     * s".
     */
    public record MissingMember(String member, String reason) {}

    /**
     * The merged replies of the members.
     *
     * @param rows the rows, each with a {@code member} field that holds its sender's address
     * @param omitted how many further rows did not fit into the replies
     */
    public record QueryResult(List<JsonNode> rows, List<MissingMember> missing, int omitted) {
        public QueryResult sorted(Comparator<JsonNode> order) {
            return new QueryResult(rows.stream().sorted(order).toList(), missing, omitted);
        }
    }

    public MemberQueryClient(ActorSystem<?> system) {
        this.system = system;
    }

    /**
     * Queries all members, including this node even if it has not joined yet. Blocks until all have replied or timed
     * out.
     */
    public QueryResult queryAll(ObjectNode query) {
        return queryMatching(node -> true, query);
    }

    /** Queries the members that match {@code filter}. Blocks until all have replied or timed out. */
    public QueryResult queryMatching(Predicate<NodeId> filter, ObjectNode query) {
        return queryMembers((node, roles) -> filter.test(node), query);
    }

    /** Queries the members whose id and roles match {@code filter}. Blocks until all have replied or timed out. */
    public QueryResult queryMembers(BiPredicate<NodeId, Set<String>> filter, ObjectNode query) {
        SortedMap<NodeId, CompletableFuture<JsonNode>> replies = new TreeMap<>();
        knownMembers().forEach((node, member) -> {
            if (filter.test(node, member.getRoles())) {
                replies.put(node, queryMember(member, query.deepCopy().put("uid", AdminViews.formatUid(node))));
            }
        });
        List<JsonNode> rows = new ArrayList<>();
        List<MissingMember> missing = new ArrayList<>();
        int omitted = 0;
        for (NodeId node : replies.keySet()) {
            JsonNode reply = replies.get(node).join();
            if (reply.has("problem")) {
                missing.add(
                        new MissingMember(node.address(), reply.path("problem").asText()));
            }
            for (JsonNode row : reply.path("rows")) {
                rows.add(AdminJson.newObject().put("member", node.address()).setAll((ObjectNode) row));
            }
            omitted += reply.path("omitted").asInt();
        }
        return new QueryResult(rows, missing, omitted);
    }

    private SortedMap<NodeId, Member> knownMembers() {
        Cluster cluster = Cluster.get(system);
        SortedMap<NodeId, Member> members = new TreeMap<>();
        members.put(MembershipView.toNodeId(cluster.selfUniqueAddress()), cluster.selfMember());
        cluster.state()
                .getMembers()
                .forEach(member -> members.put(MembershipView.toNodeId(member.uniqueAddress()), member));
        return members;
    }

    private CompletableFuture<JsonNode> queryMember(Member member, ObjectNode query) {
        ActorSelection actor = system.classicSystem()
                .actorSelection(RootActorPath.apply(member.address(), "/")
                        .child("system")
                        .child(AdminActor.NAME));
        // An ask throws if the actor system has already stopped, so it runs inside the stage.
        var answer = CompletableFuture.completedFuture(AdminJson.toBytes(query))
                .thenCompose(bytes -> Patterns.ask(actor, bytes, QUERY_TIMEOUT))
                .thenApply(reply -> AdminJson.parse((byte[]) reply));
        // The ask's own timeout never fires once the actor system has stopped.
        return NodeThreads.of(system)
                .orTimeout(answer, QUERY_TIMEOUT)
                .exceptionally(failure -> problemReply("did not answer within " + QUERY_TIMEOUT.toSeconds() + " s"));
    }

    private static JsonNode problemReply(String reason) {
        return AdminJson.newObject().put("problem", reason);
    }
}
