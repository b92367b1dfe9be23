package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.bridge.startup.InheritedWork;
import dev.muster.sharding.bridge.startup.InheritedWork.HostedShard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * Queries the members for stuck or overdue work, and finds the shards for which none of them has answered. Replies
 * from all members are not enough: the shards of a removed member run nowhere at first, and their next owner still has
 * to check their {@link InheritedWork}.
 *
 * <p>Each member therefore begins its reply with the shards that the reply covers. Any other shard is a gap, unless the
 * store has no work for it. Thread safe; queries block.
 */
final class ShardCoverage {
    private static final String FIELD = "coverage";

    /** Leaves half of {@link MemberQueryClient#QUERY_TIMEOUT} for the reply. A longer check continues afterward. */
    private static final Duration MAX_CHECK_WAIT = Duration.ofMillis(1500);

    private static final Duration MAX_STORE_WAIT = Duration.ofSeconds(3);
    private static final int MAX_CONCURRENT_READS = 32;

    private final NodeServices node;
    private final MemberQueryClient queryClient;
    private volatile UnusedShards unused = new UnusedShards(Set.of(), ConcurrentHashMap.newKeySet());

    /** The shards of one type on a member, as bit sets in Base64. The component names are part of the wire format. */
    record TypeShards(String hosted, String known) {}

    record CoverageRow(Map<String, TypeShards> coverage) {}

    /**
     * The members' replies.
     *
     * @param gaps the shards that no reply covers, and the members that cannot tell which shards they cover
     */
    record CoveredResult(QueryResult replies, List<MissingMember> gaps) {
        QueryResult withGapsAsMissing() {
            return new QueryResult(
                    replies.rows(),
                    Stream.concat(replies.missing().stream(), gaps.stream()).toList(),
                    replies.omitted());
        }
    }

    private record Shard(String type, int number) {}

    /** The shards without stored work. One that gets some keeps running on a member until the members change. */
    private record UnusedShards(Set<NodeId> members, Set<Shard> shards) {}

    ShardCoverage(NodeServices node) {
        this.node = node;
        this.queryClient = new MemberQueryClient(node.system());
    }

    static boolean isRequestedBy(JsonNode query) {
        return query.has(FIELD);
    }

    /** Returns this member's rows after a {@link CoverageRow}. The supplier may block. */
    static CompletionStage<List<? extends Record>> reply(NodeServices node, Supplier<List<? extends Record>> rows) {
        InheritedWork inherited = InheritedWork.of(node.system());
        CompletableFuture<Boolean> check = inherited.check(() -> StoreReaders.openView(node.system()));
        return NodeThreads.of(node.system())
                .completeOnTimeout(check, false, MAX_CHECK_WAIT)
                .thenApplyAsync(
                        isComplete -> {
                            Set<HostedShard> before = Set.copyOf(inherited.listShards());
                            List<Record> all = new ArrayList<>(rows.get());
                            all.add(0, describe(before, inherited.listShards()));
                            return all;
                        },
                        node.system().dispatchers().lookup(DispatcherSelector.blocking()));
    }

    /** A shard counts only if it was known both before and after the rows were collected. */
    private static CoverageRow describe(Set<HostedShard> before, List<HostedShard> after) {
        Map<String, TypeShards> types = new TreeMap<>();
        after.stream()
                .collect(Collectors.groupingBy(HostedShard::type))
                .forEach((type, shards) -> types.put(
                        type,
                        new TypeShards(
                                encode(shards.stream()),
                                encode(shards.stream().filter(shard -> shard.isKnown() && before.contains(shard))))));
        return new CoverageRow(types);
    }

    /** Queries all members, and looks for gaps in the entity types that are of interest. */
    CoveredResult queryAll(ObjectNode query, Predicate<EntityType<?>> isOfInterest) {
        QueryResult all = queryClient.queryAll(query.put(FIELD, true));
        List<JsonNode> coverage =
                all.rows().stream().filter(row -> row.has(FIELD)).toList();
        QueryResult replies = new QueryResult(
                all.rows().stream().filter(row -> !row.has(FIELD)).toList(), all.missing(), all.omitted());
        List<String> types = node.types().stream()
                .filter(type -> isPersistent(type) && isOfInterest.test(type))
                .filter(type -> !query.has("type")
                        || type.name().equals(query.path("type").asText()))
                .map(EntityType::name)
                .toList();
        if (types.isEmpty() || !all.missing().isEmpty()) {
            return new CoveredResult(replies, List.of());
        }
        List<MissingMember> earlierReleases = findMembersWithout(coverage);
        return new CoveredResult(replies, earlierReleases.isEmpty() ? findGaps(types, coverage) : earlierReleases);
    }

    static boolean isWorkflow(EntityType<?> type) {
        return Workflow.class.isAssignableFrom(type.type());
    }

    private boolean isPersistent(EntityType<?> type) {
        return node.hasStore()
                && StoredEntityInspectors.of(node.system()).forType(type.name()).isPersistent();
    }

    private List<MissingMember> findGaps(List<String> types, List<JsonNode> coverage) {
        Set<NodeId> members =
                node.membership().members().stream().map(Member::node).collect(Collectors.toSet());
        UnusedShards cached = unused;
        if (!cached.members().equals(members)) {
            cached = new UnusedShards(members, ConcurrentHashMap.newKeySet());
            unused = cached;
        }
        long deadlineNanos = System.nanoTime() + MAX_STORE_WAIT.toNanos();
        List<MissingMember> gaps = new ArrayList<>();
        for (String type : types) {
            int count = countGaps(type, coverage, cached.shards(), deadlineNanos);
            if (count > 0) {
                gaps.add(new MissingMember(
                        count + (count == 1 ? " shard of " : " shards of ") + type,
                        "did not report yet after a move or a restart, or the store does not respond"));
            }
        }
        return gaps;
    }

    private int countGaps(String type, List<JsonNode> coverage, Set<Shard> unusedShards, long deadlineNanos) {
        BitSet hosted = decodeUnion(coverage, type, "hosted");
        BitSet known = decodeUnion(coverage, type, "known");
        hosted.stream().forEach(number -> unusedShards.remove(new Shard(type, number)));
        List<Shard> open = IntStream.range(0, node.settings().hosting().shards())
                .filter(number -> !known.get(number))
                .mapToObj(number -> new Shard(type, number))
                .filter(shard -> !unusedShards.contains(shard))
                .toList();
        Set<Shard> withoutWork = findWithoutWork(open, deadlineNanos);
        withoutWork.stream().filter(shard -> !hosted.get(shard.number())).forEach(unusedShards::add);
        return open.size() - withoutWork.size();
    }

    private Set<Shard> findWithoutWork(List<Shard> shards, long deadlineNanos) {
        InheritedWork inherited = InheritedWork.of(node.system());
        Set<Shard> found = new HashSet<>();
        for (int from = 0;
                from < shards.size() && deadlineNanos - System.nanoTime() > 0;
                from += MAX_CONCURRENT_READS) {
            List<Shard> batch = shards.subList(from, Math.min(shards.size(), from + MAX_CONCURRENT_READS));
            Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
            List<CompletableFuture<Boolean>> reads = batch.stream()
                    .map(shard -> NodeThreads.of(node.system())
                            .orTimeout(inherited.mayHaveWork(shard.type(), shard.number()), left)
                            .exceptionally(failure -> true))
                    .toList();
            IntStream.range(0, batch.size())
                    .filter(index -> !reads.get(index).join())
                    .forEach(index -> found.add(batch.get(index)));
        }
        return found;
    }

    private List<MissingMember> findMembersWithout(List<JsonNode> coverage) {
        Set<String> covering =
                coverage.stream().map(row -> row.path("member").asText()).collect(Collectors.toSet());
        return node.membership().members().stream()
                .map(member -> member.node().address())
                .filter(address -> !covering.contains(address))
                .map(address -> new MissingMember(
                        address, "has just joined, or runs a release that may omit the problems of moved shards"))
                .toList();
    }

    private static String encode(Stream<HostedShard> shards) {
        BitSet bits = new BitSet();
        shards.forEach(shard -> bits.set(shard.number()));
        return Base64.getEncoder().encodeToString(bits.toByteArray());
    }

    private static BitSet decodeUnion(List<JsonNode> coverage, String type, String field) {
        BitSet union = new BitSet();
        coverage.forEach(row -> union.or(BitSet.valueOf(Base64.getDecoder()
                .decode(row.path(FIELD).path(type).path(field).asText()))));
        return union;
    }
}
