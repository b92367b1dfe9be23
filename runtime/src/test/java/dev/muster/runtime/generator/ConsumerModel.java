package dev.muster.runtime.generator;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.consumer.Sender;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Action.Trouble;
import dev.muster.runtime.generator.Input.Channel;
import dev.muster.runtime.generator.Interpreter.Mark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Two consumers of {@link Journaled}, and their rules. A general consumer must see each event at least once and in
 * order. An entity consumer sends one message for each event, which must take effect exactly once and in order. Only a
 * gap excuses an event.
 */
final class ConsumerModel {
    private final Model model;
    private final ActionGenerator random;
    private final Subscription general = new Subscription();
    private final Subscription forwarding = new Subscription();
    private final Map<String, Input> messagesByKey = new HashMap<>();
    private final Address receiver;
    final ProjectionModel projection;

    /** What one consumer has seen. */
    private static final class Subscription {
        final Map<String, Long> seenUpTo = new HashMap<>();
        final Map<String, Long> gapUpTo = new HashMap<>();
        final Map<String, Trouble> troubleByKey = new HashMap<>();
        final Map<String, Integer> callsByKey = new HashMap<>();
    }

    ConsumerModel(Model model, ActionGenerator random) {
        this.model = model;
        this.random = random;
        this.receiver = random.address();
        this.projection = new ProjectionModel(model, random);
    }

    CompletionStage<?> consume(EntityEvent<Mark> event) {
        receive(general, event);
        return model.completeAfter(Duration.ofMillis(event.sequenceNr() % 3 * 10), event);
    }

    void forward(EntityEvent<Mark> event, Sender to) {
        if (!event.isGap() && isForwarded(event.event().attempt())) {
            Input message = messagesByKey.computeIfAbsent(
                    event.entityId() + "#" + event.sequenceNr(), key -> newMessage(event.entityId()));
            if (receiver.isEventSourced()) {
                to.send(Journaled.class, receiver.id(), Journaled.run(message));
            } else {
                to.send(Stateful.class, receiver.id(), Stateful.run(message));
            }
        }
        receive(forwarding, event);
    }

    /** The events that the consumer causes itself are not forwarded, because that would never end. */
    private boolean isForwarded(int attempt) {
        return model.attempt(attempt).input.channel != Channel.CONSUMER;
    }

    private Input newMessage(String sourceId) {
        Input message = model.newInput(Channel.CONSUMER, receiver, random.stepAction(true), null);
        message.orderedWith = sourceId;
        return message;
    }

    private void receive(Subscription subscription, EntityEvent<Mark> event) {
        String id = event.entityId();
        EntityModel source = model.entity(new Address(true, id));
        long seenUpTo = subscription.seenUpTo.getOrDefault(id, 0L);
        if (event.isGap()) {
            model.count(RarePath.CONSUMER_SAW_GAP);
            model.require(
                    source.generation > 0 || random.has(Feature.FEW_KEPT_EVENTS),
                    "A gap must stand for deleted events",
                    event.key());
            // After a fault, a gap can also stand for events that the consumer has already seen.
            model.require(
                    source.generation > 0
                            || !random.isLossless()
                            || !Objects.equals(
                                    source.events.floorKey(event.sequenceNr()), source.events.floorKey(seenUpTo)),
                    "A gap must stand for events that the consumer has missed",
                    event.key());
            subscription.gapUpTo.merge(id, event.sequenceNr(), Math::max);
        } else {
            model.require(
                    Objects.equals(
                            source.events.get(event.sequenceNr()), event.event().attempt()),
                    "A consumer must see only committed events",
                    event);
            Long previous = source.events.lowerKey(event.sequenceNr());
            model.require(previous == null || previous <= seenUpTo, "A consumer must not skip an event", event);
            model.countIf(event.sequenceNr() <= seenUpTo, RarePath.CONSUMER_SAW_EVENT_AGAIN);
        }
        Trouble trouble =
                subscription.troubleByKey.computeIfAbsent(event.key(), key -> random.trouble(List.of(Site.HANDLER)));
        if (trouble.strikes(subscription.callsByKey.merge(event.key(), 1, Integer::sum) - 1, model.isRepaired())) {
            model.count(RarePath.CONSUMER_THREW);
            model.throwPlannedFailure();
        }
        subscription.seenUpTo.merge(id, event.sequenceNr(), Math::max);
    }

    /** Returns the keys of the events and erasures that must still be consumed. */
    List<String> unconsumedEvents() {
        List<String> keys = new ArrayList<>(projection.differences());
        for (EntityModel source : random.has(Feature.CONSUMERS) ? model.entities() : List.<EntityModel>of()) {
            String id = source.address.id();
            source.events.forEach((sequenceNr, attempt) -> {
                Input message = messagesByKey.get(id + "#" + sequenceNr);
                boolean isDelivered = !isForwarded(attempt)
                        || sequenceNr <= forwarding.gapUpTo.getOrDefault(id, 0L)
                        || (message != null && message.mayBeFinished());
                if (!isDelivered || sequenceNr > general.seenUpTo.getOrDefault(id, 0L)) {
                    keys.add(id + "#" + sequenceNr);
                }
            });
        }
        return keys;
    }
}
