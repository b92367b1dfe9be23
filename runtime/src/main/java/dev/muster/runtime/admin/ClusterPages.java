package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.runtime.admin.Survey.Missing;
import dev.muster.runtime.admin.Survey.Report;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.placement.ShardId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What an operator asks of the whole cluster, or tells its members, through this node. Calls block for up to {@link Survey#PATIENCE}, twice at most. */
final class ClusterPages {
    private static final int HOT = 20;
    private static final int MOST_HOT = 128;

    private final Node node;
    private final List<EntityType<?>> types;
    private final Survey survey;

    /** @param healthy whether every member is reachable, and all that can be asked have said that they are ready */
    record Status(
            String cluster,
            String node,
            boolean healthy,
            List<String> unreachable,
            List<JsonNode> rows,
            List<Missing> missing) {}

    record Members(String cluster, List<Views.MemberRow> rows) {}

    /** @param owner null if no member hosts the shard, or none of those that have answered */
    record Place(
            String type, String id, int shard, @Nullable String owner, boolean reachable, List<Missing> missing) {}

    /** @param self whether it is the node that was asked, whose pages end with it */
    record Leaver(String member, String uid, boolean self) {}

    ClusterPages(Node node, List<EntityType<?>> types) {
        this.node = node;
        this.types = types;
        this.survey = new Survey(node.system());
    }

    Status status() {
        Report report = survey.ofAll(question("status"));
        List<String> unreachable = node.membership().members().stream()
                .filter(member -> !member.isReachable())
                .map(member -> member.node().address())
                .toList();
        boolean isHealthy = report.missing().stream().map(Missing::reason).allMatch(Survey.EARLIER_RELEASE::equals)
                && report.rows().stream().allMatch(row -> row.path("ready").asBoolean())
                && unreachable.isEmpty();
        return new Status(
                node.settings().clusterName(),
                node.self().node().address(),
                isHealthy,
                unreachable,
                report.rows(),
                report.missing());
    }

    Members members() {
        return new Members(node.settings().clusterName(), Views.members(node.membership()));
    }

    Report shards(WebRequest request) {
        return request.query("type").isPresent()
                ? survey.ofAll(question("shards", request))
                        .sorted(Comparator.comparingInt(row -> row.path("shard").asInt()))
                : survey.ofAll(question("types")).sorted(by("type"));
    }

    Report hot(WebRequest request) {
        int limit = Parameters.number(request, "limit", HOT, MOST_HOT);
        Report all = survey.ofAll(question("hot", request).put("limit", limit))
                .sorted(Comparator.comparingDouble(row -> -row.path("perSecond").asDouble()));
        return new Report(all.rows().stream().limit(limit).toList(), all.missing(), all.omitted());
    }

    Report stuck(WebRequest request) {
        return survey.ofAll(question("stuck", request)).sorted(byTime("since"));
    }

    Report locks() {
        return survey.ofAll(question("locks"))
                .sorted(by("kind").thenComparing(by("name")).thenComparing(row -> !row.hasNonNull("token")));
    }

    Report decisions() {
        return survey.ofAll(question("decisions")).sorted(byTime("at"));
    }

    /** Pekko names no owner at all while one member is silent; then the others are asked whether they are it. */
    Place where(WebRequest request) {
        EntityType<?> type = Parameters.type(request, types);
        String id = Parameters.required(request, "id");
        int shard = ShardId.of(id, node.settings().hosting().shards()).number();
        Optional<String> owner;
        List<Missing> missing = List.of();
        try {
            owner = node.where(type.type(), id)
                    .toCompletableFuture()
                    .orTimeout(Survey.PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                    .join()
                    .map(NodeId::address);
        } catch (CompletionException unknown) {
            Report report = survey.ofAll(question("shards", request).put("shard", shard));
            owner = report.rows().stream()
                    .map(row -> row.path("member").asText())
                    .findFirst();
            missing = owner.isPresent() ? List.of() : report.missing();
        }
        String address = owner.orElse(null);
        boolean isReachable = node.membership().members().stream()
                .anyMatch(member -> member.node().address().equals(address) && member.isReachable());
        return new Place(type.name(), id, shard, address, isReachable, missing);
    }

    Report log(WebRequest request) {
        String logger = request.query("logger").orElse(LogLevels.ROOT);
        String level = LogLevels.checked(logger, Parameters.required(request, "level"));
        ObjectNode question = question("log").put("logger", logger).put("level", level);
        return request.query("member").isPresent()
                ? survey.of(member(request).node()::equals, question)
                : survey.ofAll(question);
    }

    Leaver drain(WebRequest request) {
        Member member = member(request);
        NodeId leaver = member.node();
        Optional<String> obstacle = Drain.obstacle(member, node.membership().members());
        if (obstacle.isPresent() && !request.query("force").orElse("").equals("true")) {
            throw new Refusal(409, leaver.address() + " is not drained: " + obstacle.get());
        }
        Report report = survey.of(leaver::equals, question("drain"));
        if (report.rows().isEmpty()) {
            String reason =
                    report.missing().stream().map(Missing::reason).findFirst().orElse("is no member any more");
            throw new Refusal(409, leaver.address() + " has not confirmed that it leaves: it " + reason);
        }
        return new Leaver(
                leaver.address(), Views.uidOf(leaver), leaver.equals(node.self().node()));
    }

    /** The member with the address that {@code member} names; a host will do where it has only one. */
    private Member member(WebRequest request) {
        String name = Parameters.required(request, "member");
        List<Member> members = node.membership().members();
        List<Member> named = members.stream()
                .filter(member -> member.status() != Member.Status.DOWN)
                .filter(member -> member.node().address().equalsIgnoreCase(name)
                        || member.node().host().equalsIgnoreCase(name))
                .toList();
        if (named.size() != 1) {
            throw new IllegalArgumentException("[" + name + "] must name one of the members "
                    + members.stream().map(member -> member.node().address()).toList() + ", but names "
                    + named.size());
        }
        return named.get(0);
    }

    private static ObjectNode question(String name) {
        return AdminJson.object().put("ask", name);
    }

    /** About the type that the request names, or all. */
    private ObjectNode question(String name, WebRequest request) {
        return request.query("type").isPresent()
                ? question(name).put("type", Parameters.type(request, types).name())
                : question(name);
    }

    private static Comparator<JsonNode> by(String field) {
        return Comparator.comparing(row -> row.path(field).asText());
    }

    private static Comparator<JsonNode> byTime(String field) {
        return Comparator.comparing(row -> Instant.parse(row.path(field).asText()));
    }
}
