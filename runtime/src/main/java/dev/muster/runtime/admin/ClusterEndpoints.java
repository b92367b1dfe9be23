package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.cluster.placement.TypePlacement;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;

/**
 * Implements the admin routes that query or command the whole cluster through this node. A call blocks for at most
 * twice {@link MemberQueryClient#QUERY_TIMEOUT}.
 */
final class ClusterEndpoints {
    private static final int DEFAULT_HOT_LIMIT = 20;
    private static final int MAX_HOT_LIMIT = 128;

    private final NodeServices node;
    private final List<EntityType<?>> types;
    private final MemberQueryClient queryClient;
    private final ShardCoverage coverage;

    /**
     * The response of {@code /muster/status}.
     *
     * @param healthy whether every member is reachable, and every member that supports admin queries has reported that
     *     it is ready
     * @param needsAttention whether a member reports a stuck workflow or an overdue message, or a feature has a
     *     problem. This does not affect {@code healthy}, on which rolling restarts wait
     * @param unchecked the shards whose problems are not known, although all members have replied
     */
    record ClusterStatus(
            String cluster,
            String node,
            boolean healthy,
            boolean needsAttention,
            List<String> unreachable,
            List<JsonNode> rows,
            List<MissingMember> missing,
            List<MissingMember> unchecked,
            @JsonAnyGetter Map<String, List<? extends Record>> problems) {}

    record MemberList(String cluster, List<AdminViews.MemberRow> rows) {}

    /**
     * The response of {@code /muster/where}.
     *
     * @param owner the address of the shard's owner; null if the shard is not allocated, or its owner did not reply
     */
    record EntityLocation(
            String type,
            String id,
            int shard,
            @Nullable String owner,
            boolean reachable,
            List<MissingMember> missing) {}

    /**
     * The response of {@code /muster/drain}.
     *
     * @param self whether the drained member is the node that served this request, whose web server is therefore about
     *     to stop
     */
    record DrainResponse(String member, String uid, boolean self) {}

    ClusterEndpoints(NodeServices node) {
        this.node = node;
        this.types = node.types();
        this.queryClient = new MemberQueryClient(node.system());
        this.coverage = new ShardCoverage(node);
    }

    ClusterStatus queryStatus(NodeHooks hooks) {
        ShardCoverage.CoveredResult result = coverage.queryAll(newQuery("status"), type -> true);
        QueryResult queryResult = result.replies();
        List<String> unreachable = node.membership().members().stream()
                .filter(member -> !member.isReachable())
                .map(member -> member.node().address())
                .toList();
        boolean isHealthy = queryResult.missing().isEmpty()
                && queryResult.rows().stream().allMatch(row -> row.path("ready").asBoolean())
                && unreachable.isEmpty();
        Set<String> silent =
                queryResult.missing().stream().map(MissingMember::member).collect(Collectors.toSet());
        Map<String, List<? extends Record>> problems = new TreeMap<>();
        hooks.clusterProblems().forEach((name, finder) -> problems.put(name, finder.apply(silent)));
        return new ClusterStatus(
                node.settings().clusterName(),
                node.self().node().address(),
                isHealthy,
                !problems.values().stream().allMatch(List::isEmpty)
                        || queryResult.rows().stream().anyMatch(row -> needsAttention(row, hooks)),
                unreachable,
                queryResult.rows(),
                queryResult.missing(),
                result.gaps(),
                problems);
    }

    private static boolean needsAttention(JsonNode statusRow, NodeHooks hooks) {
        return Stream.concat(Stream.of("stuckWorkflows", "overdueMessages"), hooks.memberProblems().keySet().stream())
                .anyMatch(count -> statusRow.path(count).asLong() > 0);
    }

    /** Returns the rows of {@link #queryStatus}, without checking their counts against the store. */
    QueryResult queryReadiness() {
        return queryClient.queryAll(newQuery("status"));
    }

    MemberList listMembers() {
        return new MemberList(node.settings().clusterName(), AdminViews.memberRows(node.membership()));
    }

    QueryResult queryShards(WebRequest request) {
        return request.query("type").isPresent()
                ? queryClient
                        .queryAll(newQuery("shards", request))
                        .sorted(Comparator.comparingInt(row -> row.path("shard").asInt()))
                : queryClient.queryAll(newQuery("types")).sorted(byTextField("type"));
    }

    QueryResult queryHotEntities(WebRequest request) {
        int limit = QueryParameters.intOrDefault(request, "limit", DEFAULT_HOT_LIMIT, MAX_HOT_LIMIT);
        QueryResult all = queryClient
                .queryAll(newQuery("hot", request).put("limit", limit))
                .sorted(Comparator.comparingDouble(row -> -row.path("perSecond").asDouble()));
        return new QueryResult(all.rows().stream().limit(limit).toList(), all.missing(), all.omitted());
    }

    QueryResult queryStuckWorkflows(WebRequest request) {
        return coverage.queryAll(newQuery("stuck", request), ShardCoverage::isWorkflow)
                .withGapsAsMissing()
                .sorted(byTimeField("since"));
    }

    QueryResult queryDecisions() {
        return queryClient.queryAll(newQuery("decisions")).sorted(byTimeField("at"));
    }

    /**
     * Finds the owner of an entity's shard. Pekko's lookup fails while any member is unresponsive, so in that case each
     * member is queried for whether it hosts the shard.
     */
    EntityLocation locateEntity(WebRequest request) {
        EntityType<?> type = QueryParameters.requireEntityType(request, types);
        String id = QueryParameters.requireString(request, "id");
        int shard = TypePlacement.declaredBy(type.type())
                .shardOf(id, node.settings().hosting().shards())
                .number();
        Optional<String> owner;
        List<MissingMember> missing = List.of();
        try {
            owner = NodeThreads.of(node.system())
                    .orTimeout(
                            node.sharding().where(type.type(), id).toCompletableFuture(),
                            MemberQueryClient.QUERY_TIMEOUT)
                    .join()
                    .map(NodeId::address);
        } catch (CompletionException lookupFailure) {
            QueryResult queryResult =
                    queryClient.queryAll(newQuery("shards", request).put("shard", shard));
            owner = queryResult.rows().stream()
                    .map(row -> row.path("member").asText())
                    .findFirst();
            missing = owner.isPresent() ? List.of() : queryResult.missing();
        }
        String address = owner.orElse(null);
        boolean isReachable = node.membership().members().stream()
                .anyMatch(member -> member.node().address().equals(address) && member.isReachable());
        return new EntityLocation(type.name(), id, shard, address, isReachable, missing);
    }

    QueryResult setLogLevel(WebRequest request) {
        String logger = request.query("logger").orElse(LogLevels.ROOT);
        String level = LogLevels.validateLevel(logger, QueryParameters.requireString(request, "level"));
        ObjectNode query = newQuery("log").put("logger", logger).put("level", level);
        return request.query("member").isPresent()
                ? queryClient.queryMatching(resolveMember(request).node()::equals, query)
                : queryClient.queryAll(query);
    }

    DrainResponse drainMember(WebRequest request) {
        Member member = resolveMember(request);
        NodeId target = member.node();
        Optional<String> obstacle =
                NodeDrain.findReasonNotToDrain(member, node.membership().members(), findMembersHostingNothing());
        if (obstacle.isPresent() && !request.query("force").orElse("").equals("true")) {
            throw new AdminRequestException(409, target.address() + " was not drained: " + obstacle.get());
        }
        QueryResult queryResult = queryClient.queryMatching(target::equals, newQuery("drain"));
        if (queryResult.rows().isEmpty()) {
            String reason = queryResult.missing().stream()
                    .map(MissingMember::reason)
                    .findFirst()
                    .orElse("is no longer a member");
            throw new AdminRequestException(409, target.address() + " did not confirm the drain: it " + reason);
        }
        return new DrainResponse(
                target.address(),
                AdminViews.formatUid(target),
                target.equals(node.self().node()));
    }

    /**
     * Returns the member that the {@code member} query parameter identifies, by {@code host:port} or by a host that has
     * only one member.
     */
    private Member resolveMember(WebRequest request) {
        String name = QueryParameters.requireString(request, "member");
        List<Member> members = node.membership().members();
        List<Member> matches = members.stream()
                .filter(member -> member.status() != Member.Status.DOWN)
                .filter(member -> member.node().address().equalsIgnoreCase(name)
                        || member.node().host().equalsIgnoreCase(name))
                .toList();
        if (matches.size() != 1) {
            throw new IllegalArgumentException("[" + name + "] must match exactly one of the members "
                    + members.stream().map(member -> member.node().address()).toList() + ", but matches "
                    + matches.size());
        }
        return matches.get(0);
    }

    private Set<NodeId> findMembersHostingNothing() {
        Set<NodeId> found = new HashSet<>();
        Cluster.get(node.system()).state().getMembers().forEach(member -> {
            if (ReleaseRoles.hostsNothing(member.getRoles())) {
                found.add(MembershipView.toNodeId(member.uniqueAddress()));
            }
        });
        return found;
    }

    private static ObjectNode newQuery(String name) {
        return AdminJson.newObject().put("ask", name);
    }

    /** Creates a query for the entity type in the request's {@code type} parameter, or for all types if it has none. */
    private ObjectNode newQuery(String name, WebRequest request) {
        return request.query("type").isPresent()
                ? newQuery(name)
                        .put(
                                "type",
                                QueryParameters.requireEntityType(request, types)
                                        .name())
                : newQuery(name);
    }

    private static Comparator<JsonNode> byTextField(String field) {
        return Comparator.comparing(row -> row.path(field).asText());
    }

    private static Comparator<JsonNode> byTimeField(String field) {
        return Comparator.comparing(row -> Instant.parse(row.path(field).asText()));
    }
}
