package dev.muster.sharding.delivery;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.delivery.Business.Letter;
import dev.muster.sharding.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.MessageSettled;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.OutboxMessageKey;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.SettlementQueryKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Some entities that send each other messages which they store, over a network that loses, delays, repeats and reorders; they crash at any moment, and
 * are restored from what is stored. All by one seed.
 */
final class Correspondence {
    static final int ENTITIES = 4;
    private static final int STEPS = 150;
    /** So few senders are remembered that there is much to forget. */
    private static final int MAX_SENDERS = 1;

    /** What is done wrong on purpose. */
    enum Fault {
        NONE,
        /** What is handled is noted after it is stored, not with it. */
        NOTES_LATE,
        /** A sender that was not asked is forgotten. */
        FORGETS_UNASKED,
        /** A sender calls settled what it has not stored. */
        SETTLES_EARLY,
        /** A message is handled though it may be forgotten. */
        TRUSTS_OLD,
        /** An entity that was erased and comes again counts as the same. */
        LIVES_ON,
        /** An entity does not know that another one had its id before. */
        FORGETS_LIFE,
        /** An entity is erased though a message that it has handled may come again. */
        ERASES_EARLY
    }

    private final Random random;
    private final Fault fault;
    private final Business business;
    /** What each message that was sent says; its tag is its place here. */
    private final List<Object> sent = new ArrayList<>();

    private final List<Entity> entities = new ArrayList<>();
    /** What is on its way. */
    private final List<Runnable> network = new ArrayList<>();
    /** What comes in any case. */
    private final List<Runnable> timers = new ArrayList<>();

    private long nowNanos;
    private boolean isCalm;

    Correspondence(long seed, Fault fault) {
        this(seed, fault, new SmallTalk());
    }

    Correspondence(long seed, Fault fault, Business business) {
        this.business = business;
        this.random = new Random(seed);
        this.fault = fault;
        for (int index = 0; index < ENTITIES; index++) {
            entities.add(new Entity(index));
        }
    }

    /** Runs it; a sentence if something went wrong. */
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

    /** Nothing goes wrong any more: all must arrive. */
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
        Runnable next = fate == 0 ? network.get(index) : network.remove(index); // it may come again
        if (fate != 1) {
            next.run();
        }
    }

    private record Handled(EntityName from, int message) {}

    /** One of them, with what it has stored. */
    private final class Entity {
        private final int number;
        private final EntityName name;
        private final List<Handled> handled = new ArrayList<>();
        private List<DeliveryRecord> journal = new ArrayList<>();
        private DeliveryState deliveryState;
        private int instance;
        private long clockNanos;

        Entity(int number) {
            this.number = number;
            this.name = new EntityName("E", "e" + number);
            this.deliveryState = newLedger();
        }

        private DeliveryState newLedger() {
            int chance = random.nextInt(1 << 30);
            return new DeliveryState(ReplyRetention.DEFAULT, 1L + (fault == Fault.LIVES_ON ? 0 : chance), MAX_SENDERS);
        }

        /** The next one with that name may live where a clock is behind. */
        void erase() {
            if (deliveryState.checkErasureBlocker() == null || (fault == Fault.ERASES_EARLY && isDone())) {
                instance++;
                journal = new ArrayList<>();
                deliveryState = newLedger();
                if (fault != Fault.FORGETS_LIFE) {
                    DeliveryRecord before =
                            new DeliveryRecord(0, List.of(), List.of(new EvictionWatermark(micros(2_000_000_000))));
                    journal.add(before);
                    deliveryState.apply(before);
                }
                clockNanos = -random.nextInt(2_000_000_000);
            }
        }

        void restart() {
            instance++;
            deliveryState = newLedger();
            journal.forEach(deliveryState::apply);
        }

        void snapshot() {
            journal = new ArrayList<>(List.of(deliveryState.toFullRecord()));
        }

        /** By a clock that is ahead, or behind. */
        private long micros(long aheadNanos) {
            return (nowNanos + aheadNanos + 4_000_000_000L) / 1000;
        }

        private void write(List<DeliveryEntry> wanted) {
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
                for (HandledMessage handled : inbox.takeSendersToQuery()) {
                    int asked = instance;
                    network.add(() -> of(handled.origin().sender()).receive(this, asked, handled));
                }
            }
        }

        private void receive(Entity from, OutgoingMessage message, OutboxMessageKey key) {
            EncodedReply answer = deliveryState.findReplyIfDuplicate(key);
            boolean isDoubted = answer != null
                    && answer.status() == ReplyStatus.FORGOTTEN
                    && !answer.text().equals(ReplyStatus.HANDLED);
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
            } else if (isForgotten && !answer.text().equals(ReplyStatus.HANDLED)) {
                outbox.onChallenge(underWay, Long.parseLong(answer.text()));
            } else {
                outbox.onReply(underWay);
            }
        }

        private void timeOut(OutgoingMessage message) {
            Outbox outbox = deliveryState.outbox();
            OutgoingMessage underWay = outbox == null ? null : outbox.findInFlight(message.number());
            if (outbox != null && underWay != null) {
                outbox.onSendFailed(underWay, nowNanos, random.nextDouble());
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
