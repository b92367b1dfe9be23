package dev.muster.benchmarks.watch;

import com.hazelcast.cluster.Member;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.topic.ITopic;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Hazelcast's {@code ITopic}. A tick travels as an array, for which Hazelcast has a built-in serializer. */
final class HazelcastChannel implements Channel {
    private final HazelcastInstance member;
    private final ITopic<long[]> topic;

    HazelcastChannel(HazelcastInstance member, String name) {
        this.member = member;
        this.topic = member.getTopic(name);
    }

    @Override
    public CompletionStage<?> publish(Tick tick) {
        return topic.publishAsync(new long[] {tick.sequence(), tick.dueNanos()});
    }

    @Override
    public void subscribe(List<Consumer<Tick>> subscribers) {
        for (Consumer<Tick> subscriber : subscribers) {
            topic.addMessageListener(message -> {
                long[] fields = message.getMessageObject();
                subscriber.accept(new Tick(fields[0], fields[1]));
            });
        }
    }

    @Override
    public boolean isOwnedLocally() {
        Member owner =
                member.getPartitionService().getPartition(topic.getName()).getOwner();
        return owner != null && owner.localMember();
    }
}
