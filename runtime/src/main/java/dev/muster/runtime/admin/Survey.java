package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.pattern.Patterns;

/** Asks the {@link AdminActor} of members at once, and says who has not answered. Members that do not announce one are sent nothing. Thread safe. */
final class Survey {
    /** For all members together. */
    static final Duration PATIENCE = Duration.ofSeconds(3);

    /** Why a member is missing with which nothing need be wrong. */
    static final String EARLIER_RELEASE = "runs an earlier release of Muster, and was not asked";

    private final ActorSystem<?> system;

    /** A member whose rows are lacking; the reason goes on from its address. */
    record Missing(String member, String reason) {}

    /**
     * What members have said.
     *
     * @param rows each with the {@code member} that it is from
     * @param omitted how many more there are
     */
    record Report(List<JsonNode> rows, List<Missing> missing, int omitted) {
        Report sorted(Comparator<JsonNode> order) {
            return new Report(rows.stream().sorted(order).toList(), missing, omitted);
        }
    }

    Survey(ActorSystem<?> system) {
        this.system = system;
    }

    /** Asks all members, and this node also before it is one. Blocks. */
    Report ofAll(ObjectNode question) {
        return of(node -> true, question);
    }

    /** Asks some. Blocks. */
    Report of(Predicate<NodeId> chosen, ObjectNode question) {
        SortedMap<NodeId, CompletableFuture<JsonNode>> answers = new TreeMap<>();
        members().forEach((node, member) -> {
            if (chosen.test(node)) {
                answers.put(node, ask(member, question.deepCopy().put("uid", Views.uidOf(node))));
            }
        });
        List<JsonNode> rows = new ArrayList<>();
        List<Missing> missing = new ArrayList<>();
        int omitted = 0;
        for (NodeId node : answers.keySet()) {
            JsonNode answer = answers.get(node).join();
            if (answer.has("problem")) {
                missing.add(new Missing(node.address(), answer.path("problem").asText()));
            }
            for (JsonNode row : answer.path("rows")) {
                rows.add(AdminJson.object().put("member", node.address()).setAll((ObjectNode) row));
            }
            omitted += answer.path("omitted").asInt();
        }
        return new Report(rows, missing, omitted);
    }

    private SortedMap<NodeId, Member> members() {
        Cluster cluster = Cluster.get(system);
        SortedMap<NodeId, Member> members = new TreeMap<>();
        members.put(MembershipView.nodeOf(cluster.selfUniqueAddress()), cluster.selfMember());
        cluster.state().getMembers().forEach(each -> members.put(MembershipView.nodeOf(each.uniqueAddress()), each));
        return members;
    }

    private CompletableFuture<JsonNode> ask(Member member, ObjectNode question) {
        if (!member.hasRole(AdminRoutes.ROLE)) {
            return CompletableFuture.completedFuture(problem(EARLIER_RELEASE));
        }
        ActorSelection actor = system.classicSystem()
                .actorSelection(RootActorPath.apply(member.address(), "/")
                        .child("system")
                        .child(AdminActor.NAME));
        return Patterns.ask(actor, AdminJson.bytes(question), PATIENCE)
                .toCompletableFuture()
                .thenApply(answer -> AdminJson.read((byte[]) answer))
                .orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS) // that of the ask ends with the actor system
                .exceptionally(late -> problem("did not answer within " + PATIENCE.toSeconds() + " s"));
    }

    private static JsonNode problem(String reason) {
        return AdminJson.object().put("problem", reason);
    }
}
