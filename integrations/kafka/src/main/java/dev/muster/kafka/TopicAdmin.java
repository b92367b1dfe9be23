package dev.muster.kafka;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.source.PositionLost;
import dev.muster.runtime.source.Start;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/** Queries the brokers about one topic. Thread safe; only {@link #close} blocks. */
final class TopicAdmin implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 15_000;

    private final String topic;
    private final NodeThreads threads;
    private final Executor executor;
    private final LazyClient<Admin> admin;
    private @Nullable CompletableFuture<TopicDescription> sharedDescription;
    private @Nullable CompletableFuture<Ends> sharedEnds;

    /** The first and the last offsets of all partitions, each of which can arrive or fail by itself. */
    private record Ends(TopicDescription description, ListOffsetsResult earliest, ListOffsetsResult latest) {}

    TopicAdmin(String topic, ClientSettings settings, NodeThreads threads, String threadName) {
        this.topic = topic;
        this.threads = threads;
        this.executor = threads.newElasticPool(threads.named(threadName), 1);
        this.admin = new LazyClient<>(settings::newAdmin, open -> open.close(Duration.ofSeconds(1)));
    }

    static String idOf(TopicDescription description) {
        return String.valueOf(description.topicId());
    }

    /** A recreated topic may have fewer partitions. The others count as empty, so that a skip ends their stalls. */
    static boolean hasPartition(TopicDescription description, int partition) {
        return partition < description.partitions().size();
    }

    /** Returns a description that the brokers have made after this call. */
    CompletableFuture<TopicDescription> describe() {
        DescribeTopicsOptions options = new DescribeTopicsOptions().timeoutMs(TIMEOUT_MILLIS);
        return call(client ->
                client.describeTopics(List.of(topic), options).allTopicNames().thenApply(topics -> topics.get(topic)));
    }

    /** Joins a query in progress, because a description lists all partitions, and callers come for each of them. */
    private synchronized CompletableFuture<TopicDescription> describeShared() {
        if (sharedDescription == null || sharedDescription.isDone()) {
            sharedDescription = describe();
        }
        return sharedDescription;
    }

    /** Reads the topic's id before the offset, so that a position never has a newer id than its offset. */
    CompletableFuture<Position> resolve(int partition, Start start) {
        return describeShared().thenCompose(description -> {
            if (start.equals(Start.Boundary.ORIGIN)) {
                return CompletableFuture.completedFuture(
                        new Position(0, description.topicId().toString(), Optional.empty()));
            } else if (start.equals(Start.EARLIEST) || !hasPartition(description, partition)) {
                return earliest(description, partition);
            } else if (start.equals(Start.LATEST)) {
                return latest(description, partition);
            } else if (start instanceof Start.Time at) {
                // Negative timestamps have special meanings in the protocol.
                OffsetSpec time = OffsetSpec.forTimestamp(Math.max(0, at.time().toEpochMilli()));
                // The end is read first, so that a record that arrives between the two queries is not skipped.
                return latest(description, partition)
                        .thenCompose(end -> listOffset(description, partition, time, IsolationLevel.READ_COMMITTED)
                                .thenApply(found -> found.offset() < 0 ? end : found));
            } else if (start instanceof GroupOffsets group) {
                return requireStopped(group.group())
                        .thenCompose(stopped -> committed(description, partition, group.group()));
            }
            throw new IllegalArgumentException("a Kafka topic cannot start from " + start);
        });
    }

    CompletableFuture<Long> lag(int partition, Position position) {
        return queryEndsShared()
                .thenCompose(ends -> positionIn(ends.description(), partition, client -> ends.earliest())
                        .thenCombine(
                                positionIn(ends.description(), partition, client -> ends.latest()),
                                (earliest, latest) -> {
                                    findDeletion(position, earliest).ifPresent(lost -> {
                                        throw lost;
                                    });
                                    return Math.max(0, latest.offset() - position.offset());
                                }));
    }

    /**
     * Joins the queries that have not been sent yet. The client has one request in flight for each broker, so queries for
     * each partition would hold up the fetcher's.
     */
    private synchronized CompletableFuture<Ends> queryEndsShared() {
        if (sharedEnds == null || sharedEnds.isDone()) {
            sharedEnds = describe()
                    .thenApplyAsync(
                            description -> new Ends(
                                    description,
                                    listAll(description, OffsetSpec.earliest()),
                                    listAll(description, OffsetSpec.latest())),
                            executor);
        }
        return sharedEnds;
    }

    private ListOffsetsResult listAll(TopicDescription description, OffsetSpec spec) {
        Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
        description.partitions().forEach(each -> specs.put(new TopicPartition(topic, each.partition()), spec));
        // The records behind an open transaction count as lag.
        return admin.get()
                .listOffsets(specs, new ListOffsetsOptions(IsolationLevel.READ_UNCOMMITTED).timeoutMs(TIMEOUT_MILLIS));
    }

    /**
     * Explains why a partition does not continue at a position. The result is a {@link PositionLost} unless the
     * position has become valid again.
     *
     * @param isTruncated whether the leader has found that the position's epoch ends before its offset
     * @param divergence where that epoch ends, if the leader has reported it
     */
    CompletableFuture<RuntimeException> explainLoss(
            TopicDescription description,
            int partition,
            Position position,
            boolean isTruncated,
            @Nullable OffsetAndMetadata divergence) {
        return earliest(description, partition).thenCombine(latest(description, partition), (earliest, latest) -> {
            Optional<PositionLost> deletion = findDeletion(position, earliest);
            if (deletion.isPresent()) {
                return deletion.get();
            } else if (!isTruncated && position.offset() <= latest.offset()) {
                return new KafkaException(
                        "The position [" + position + "] was briefly out of range in [" + topic + "]");
            }
            Position kept = divergence == null
                    ? new Position(Math.min(position.offset(), latest.offset()), latest.topicId(), latest.leaderEpoch())
                    : new Position(divergence.offset(), latest.topicId(), divergence.leaderEpoch());
            return new PositionLost(
                    "the Kafka topic [" + topic + "] has been truncated to offset " + kept.offset()
                            + (divergence == null ? " or before" : "") + ", and the source had reached offset "
                            + position.offset(),
                    (kept.offset() <= earliest.offset() ? earliest : kept).toString());
        });
    }

    private Optional<PositionLost> findDeletion(Position position, Position earliest) {
        if (!position.topicId().equals(earliest.topicId())) {
            return Optional.of(new PositionLost(
                    "the Kafka topic [" + topic + "] has been recreated or replaced: its id is [" + earliest.topicId()
                            + "], and was [" + position.topicId() + "]. A skip reads it from its first record, so"
                            + " reset the source instead if it has copies of the old records",
                    earliest.toString()));
        } else if (position.offset() < earliest.offset()) {
            return Optional.of(new PositionLost(
                    "retention has deleted the offsets " + position.offset() + " to " + (earliest.offset() - 1)
                            + " of the Kafka topic [" + topic + "]",
                    earliest.toString()));
        }
        return Optional.empty();
    }

    CompletableFuture<?> commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        AlterConsumerGroupOffsetsOptions options = new AlterConsumerGroupOffsetsOptions().timeoutMs(TIMEOUT_MILLIS);
        return call(client ->
                client.alterConsumerGroupOffsets(group, offsets, options).all());
    }

    /** Members of the group would handle the same records as the source. */
    private CompletableFuture<?> requireStopped(String group) {
        DescribeConsumerGroupsOptions options = new DescribeConsumerGroupsOptions().timeoutMs(TIMEOUT_MILLIS);
        return call(client ->
                        client.describeConsumerGroups(List.of(group), options).all())
                .thenAccept(groups -> {
                    // A member has no assignment during a rebalance, and may then get this topic.
                    if (groups.values().stream()
                            .flatMap(description -> description.members().stream())
                            .map(member -> member.assignment().topicPartitions())
                            .anyMatch(assigned -> assigned.isEmpty()
                                    || assigned.stream()
                                            .anyMatch(one -> one.topic().equals(topic)))) {
                        throw new IllegalStateException("The group [" + group + "] is still reading the Kafka topic ["
                                + topic + "]. Stop its consumers, so that no record is handled twice.");
                    }
                });
    }

    private CompletableFuture<Position> committed(TopicDescription description, int partition, String group) {
        ListConsumerGroupOffsetsOptions options =
                new ListConsumerGroupOffsetsOptions().requireStable(true).timeoutMs(TIMEOUT_MILLIS);
        return call(client -> client.listConsumerGroupOffsets(group, options).partitionsToOffsetAndMetadata())
                .thenCompose(offsets -> earliest(description, partition)
                        .thenCombine(
                                listOffset(
                                        description, partition, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED),
                                (earliest, end) -> {
                                    OffsetAndMetadata found = offsets.get(new TopicPartition(topic, partition));
                                    if (found != null && found.offset() <= end.offset()) {
                                        return new Position(found.offset(), end.topicId(), found.leaderEpoch());
                                    } else if (found == null && earliest.offset() == end.offset()) {
                                        return earliest;
                                    }
                                    throw new IllegalStateException("The group [" + group + "] has no valid offset for"
                                            + " partition " + partition + " of the Kafka topic [" + topic
                                            + "]. Set one with kafka-consumer-groups --reset-offsets.");
                                }));
    }

    /** Has no leader epoch, because nothing comes before it that could be truncated. */
    private CompletableFuture<Position> earliest(TopicDescription description, int partition) {
        return listOffset(description, partition, OffsetSpec.earliest(), IsolationLevel.READ_COMMITTED)
                .thenApply(found -> new Position(found.offset(), found.topicId(), Optional.empty()));
    }

    /** Is before the records of open transactions, which become readable later. */
    private CompletableFuture<Position> latest(TopicDescription description, int partition) {
        return listOffset(description, partition, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
    }

    private CompletableFuture<Position> listOffset(
            TopicDescription description, int partition, OffsetSpec spec, IsolationLevel isolation) {
        ListOffsetsOptions options = new ListOffsetsOptions(isolation).timeoutMs(TIMEOUT_MILLIS);
        return positionIn(
                description,
                partition,
                client -> client.listOffsets(Map.of(new TopicPartition(topic, partition), spec), options));
    }

    private CompletableFuture<Position> positionIn(
            TopicDescription description, int partition, Function<Admin, ListOffsetsResult> query) {
        if (!hasPartition(description, partition)) {
            return CompletableFuture.completedFuture(new Position(0, idOf(description), Optional.empty()));
        }
        TopicPartition key = new TopicPartition(topic, partition);
        CompletableFuture<ListOffsetsResultInfo> result =
                call(client -> query.apply(client).partitionResult(key));
        return result.thenApply(found -> new Position(found.offset(), idOf(description), found.leaderEpoch()));
    }

    /** The outer timeout also covers the creation of the client. */
    private <T> CompletableFuture<T> call(Function<Admin, KafkaFuture<T>> request) {
        CompletableFuture<T> result = CompletableFuture.supplyAsync(admin::get, executor)
                .thenCompose(client -> request.apply(client).toCompletionStage());
        return threads.orTimeout(result, Duration.ofMillis(2L * TIMEOUT_MILLIS))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(describeFailure(failure)));
    }

    private KafkaException describeFailure(Throwable failure) {
        Throwable cause = unwrap(failure);
        return new KafkaException(
                cause instanceof UnknownTopicOrPartitionException
                        ? "The Kafka topic [" + topic + "] does not exist"
                        : "Failed to query the brokers of the Kafka topic [" + topic + "]: " + cause,
                cause);
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Fails the queries that do not end within a second. */
    @Override
    public void close() {
        admin.close();
    }
}
