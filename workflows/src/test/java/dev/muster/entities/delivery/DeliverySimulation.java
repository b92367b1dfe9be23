package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryWorkload.Letter;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.InboxNotice;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.threads.ClockRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates entities that exchange stored messages over a network that loses, delays, duplicates and reorders them.
 * Entities crash at any time and recover from their stored state. One seed determines the whole run.
 */
final class DeliverySimulation {
    static final int ENTITIES = 4;
    private static final int STEPS = 150;
    /** So few senders are retained that eviction happens often. */
    private static final int MAX_SENDERS = 1;

    /** A deliberately injected bug. */
    enum Fault {
        NONE,
        /** A message is recorded as handled after its effect is stored instead of atomically with it. */
        NOTES_LATE,
        /** A sender is evicted from the inbox without a settlement query. */
        FORGETS_UNASKED,
        /** A sender reports a message as settled before it has stored the settlement. */
        SETTLES_EARLY,
        /** A message is handled even though its record may have been evicted. */
        TRUSTS_OLD,
        /** An entity that is erased and recreated keeps its generation. */
        LIVES_ON,
        /** A recreated entity has no record that an earlier generation used its id. */
        FORGETS_LIFE,
        /** A tombstone lacks the messages that can still be redelivered. */
        DROPS_INBOX
    }

    private final Random random;
    private final Fault fault;
    private final DeliveryWorkload business;
    /** The content of every sent message. A message's tag is its index in this list. */
    private final List<Object> sent = new ArrayList<>();

    private final List<Entity> entities = new ArrayList<>();
    /** Messages in flight. */
    private final List<Runnable> network = new ArrayList<>();
    /** Pending timers, which are never lost. */
    private final List<Runnable> timers = new ArrayList<>();

    private long nowNanos;
    private boolean isCalm;

    DeliverySimulation(long seed, Fault fault) {
        this(seed, fault, new RandomMessageWorkload());
    }

    DeliverySimulation(long seed, Fault fault, DeliveryWorkload business) {
        this.business = business;
        this.random = new Random(seed);
        this.fault = fault;
        for (int index = 0; index < ENTITIES; index++) {
            entities.add(new Entity(index));
        }
    }

    /** Runs the simulation and returns a description of the violation, or null if there is none. */
    @Nullable
    String run() {
        for (int step = 0; step < STEPS; step++) {
            nowNanos += random.nextInt(50_000_000);
            Entity entity = entities.get(random.nextInt(ENTITIES));
            switch (random.nextInt(12)) {
                case 0, 1, 2 -> entity.send(business.act(entity.number, random), List.of());
                case 3 -> entity.restart();
                case 4 -> entity.settle();
                case 5 -> entity.snapshot();
                case 6 -> entity.erase();
                case 7 -> fire();
                default -> deliver();
            }
            entity.relay();
        }
        return end();
    }

    /** Stops injecting faults, after which every message must be delivered. */
    private @Nullable String end() {
        isCalm = true;
        for (int round = 0; round < 100_000; round++) {
            nowNanos += 1_000_000_000;
            entities.forEach(entity -> entity.send(business.calm(entity.number), List.of()));
            entities.forEach(Entity::relay);
            if (network.isEmpty() && timers.isEmpty() && entities.stream().allMatch(Entity::isDone)) {
                return judge();
            }
            while (!network.isEmpty()) {
                deliver();
            }
            while (!timers.isEmpty()) {
                fire();
            }
            entities.forEach(Entity::settle);
        }
        return "messages are under way for ever";
    }

    private @Nullable String judge() {
        Set<Integer> all = new HashSet<>();
        for (Entity entity : entities) {
            Map<EntityName, Integer> last = new HashMap<>();
            for (Handled handled : entity.handled) {
                if (!all.add(handled.message())) {
                    return "message " + handled.message() + " was handled twice";
                }
                Integer before = last.put(handled.from(), handled.message());
                if (before != null && before > handled.message()) {
                    return "message " + handled.message() + " was handled after " + before;
                }
            }
        }
        return all.size() == sent.size() ? business.judge() : sent.size() - all.size() + " messages are lost";
    }

    private void fire() {
        if (!timers.isEmpty()) {
            timers.remove(random.nextInt(timers.size())).run();
        }
    }

    private void deliver() {
        if (network.isEmpty()) {
            return;
        }
        int index = random.nextInt(network.size());
        int fate = isCalm ? 2 : random.nextInt(10);
        // A message that stays in the list is delivered again.
        Runnable next = fate == 0 ? network.get(index) : network.remove(index);
        if (fate != 1) {
            next.run();
        }
    }

    private record Handled(EntityName from, int message) {}

    /** A simulated entity with its journal. */
    private final class Entity {
        private final int number;
        private final EntityName name;
        private final List<Handled> handled = new ArrayList<>();
        private List<DeliveryRecord> journal = new ArrayList<>();
        private DeliveryState deliveryState;
        private int instance;
        private long clockNanos;
        private boolean isErased;

        Entity(int number) {
            this.number = number;
            this.name = new EntityName("E", "e" + number);
            this.deliveryState = newLedger();
        }

        private DeliveryState newLedger() {
            int chance = random.nextInt(1 << 30);
            return new DeliveryState(
                    ReplyRetention.DEFAULT,
                    1L + (fault == Fault.LIVES_ON ? 0 : chance),
                    MAX_SENDERS,
                    ClockRange.UNLIMITED);
        }

        /** Erases the entity. Its next generation may run on a node whose clock is behind. */
        void erase() {
            settle();
            List<DeliveryEntry> remains =
                    new ArrayList<>(deliveryState.toTombstone().entries());
            remains.removeIf(entry -> fault == Fault.DROPS_INBOX && entry instanceof HandledMessage);
            if (fault != Fault.FORGETS_LIFE) {
                remains.add(new EvictionWatermark(micros(2_000_000_000)));
            }
            journal = new ArrayList<>(List.of(new DeliveryRecord(0, List.of(), remains)));
            restart();
            isErased = true;
            clockNanos = -random.nextInt(2_000_000_000);
        }

        void restart() {
            instance++;
            deliveryState = newLedger();
            journal.forEach(deliveryState::apply);
        }

        void snapshot() {
            journal = new ArrayList<>(List.of(deliveryState.toFullRecord()));
        }

        /** Returns the time on a clock with the given skew, which may be negative. */
        private long micros(long aheadNanos) {
            return (nowNanos + aheadNanos + 4_000_000_000L) / 1000;
        }

        private void write(List<DeliveryEntry> wanted) {
            isErased &= wanted.isEmpty();
            DeliveryRecord part = deliveryState.prepareWrite(wanted, List.of(), micros(clockNanos));
            journal.add(part);
            deliveryState.onWriteStored(part);
        }

        void send(List<Letter> letters, List<DeliveryEntry> with) {
            List<DeliveryEntry> wanted = new ArrayList<>(with);
            for (Letter letter : letters) {
                EntityName to = entities.get(letter.to()).name;
                wanted.add(
                        new OutgoingMessage(0, to, new EncodedValue("m", Cbor.EMPTY), Integer.toString(sent.size())));
                sent.add(letter.content());
            }
            if (!wanted.isEmpty()) {
                write(wanted);
            }
        }

        void settle() {
            Outbox outbox = deliveryState.outbox();
            if (outbox != null && outbox.hasUnstoredSettlements()) {
                write(List.of());
            }
        }

        void relay() {
            Outbox outbox = deliveryState.outbox();
            if (outbox != null) {
                for (OutgoingMessage message : outbox.takeMessagesToSend(nowNanos)) {
                    OutboxMessageKey key = outbox.deduplicationKeyOf(message, name);
                    network.add(() -> of(message.to()).receive(this, message, key));
                    timers.add(() -> timeOut(message));
                }
            }
            Inbox inbox = deliveryState.inbox();
            if (inbox != null) {
                for (HandledMessage handled : inbox.takeSendersToQuery(isErased && !isCalm)) {
                    int asked = instance;
                    network.add(() -> of(handled.origin().sender()).receive(this, asked, handled));
                }
            }
        }

        private void receive(Entity from, OutgoingMessage message, OutboxMessageKey key) {
            EncodedReply answer = deliveryState.findReplyIfDuplicate(key);
            boolean isDoubted = answer != null
                    && answer.status() == ReplyStatus.FORGOTTEN
                    && FailureCodec.decode(answer).notice() instanceof InboxNotice.Challenge;
            if (answer == null || (fault == Fault.TRUSTS_OLD && isDoubted)) {
                answer = business.handle(number, contentOf(message));
                handled.add(new Handled(from.name, Integer.parseInt(message.tag())));
                if (fault == Fault.NOTES_LATE && random.nextInt(4) == 0) {
                    restart();
                    return;
                }
                HandledMessage note = new HandledMessage(key.origin(), key.number(), answer);
                write(List.of(note));
                if (fault == Fault.FORGETS_UNASKED && deliveryState.inbox() != null) {
                    deliveryState.inbox().onSettlementQueryResult(note, true);
                }
            }
            EncodedReply given = answer;
            network.add(() -> from.take(message, given));
        }

        private void take(OutgoingMessage message, EncodedReply answer) {
            Outbox outbox = deliveryState.outbox();
            OutgoingMessage underWay = outbox == null ? null : outbox.findInFlight(message.number());
            if (outbox == null || underWay == null) {
                return;
            }
            boolean isForgotten = answer.status() == ReplyStatus.FORGOTTEN;
            List<Letter> next = isForgotten ? null : business.answered(number, contentOf(message), answer);
            if (next != null) {
                send(next, List.of(new MessageSettled(message.number())));
            } else if (isForgotten && FailureCodec.decode(answer).notice() instanceof InboxNotice.Challenge challenge) {
                outbox.onChallenge(underWay, challenge.token());
            } else {
                outbox.onReply(underWay);
            }
        }

        private void timeOut(OutgoingMessage message) {
            Outbox outbox = deliveryState.outbox();
            OutgoingMessage underWay = outbox == null ? null : outbox.findInFlight(message.number());
            if (outbox != null && underWay != null) {
                outbox.onSendFailed(underWay, nowNanos, random.nextDouble(), false);
            }
        }

        private void receive(Entity from, int asked, HandledMessage about) {
            SettlementQueryKey key = new SettlementQueryKey(about.origin().generation(), about.number());
            Outbox outbox = deliveryState.outbox();
            boolean isSettled = deliveryState.isMessageSettled(key)
                    || (fault == Fault.SETTLES_EARLY && outbox != null && outbox.findInFlight(about.number()) == null);
            network.add(() -> {
                if (from.instance == asked && from.deliveryState.inbox() != null) {
                    from.deliveryState.inbox().onSettlementQueryResult(about, isSettled);
                }
            });
        }

        boolean isDone() {
            Outbox outbox = deliveryState.outbox();
            return outbox == null || outbox.size() == 0;
        }
    }

    private Object contentOf(OutgoingMessage message) {
        return sent.get(Integer.parseInt(message.tag()));
    }

    private Entity of(EntityName name) {
        return entities.stream()
                .filter(entity -> entity.name.equals(name))
                .findFirst()
                .orElseThrow();
    }
}
