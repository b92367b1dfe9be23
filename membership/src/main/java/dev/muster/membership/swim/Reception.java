package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Message.Packet;
import java.util.List;
import java.util.Optional;

/** What a node does with each kind of message, and whom it believes how far. Not thread safe. */
final class Reception {
    private final SwimState state;
    private final Beliefs beliefs;
    private final Probing probing;
    private final Exchanges exchanges;
    private final Contacts contacts;

    Reception(SwimState state, Beliefs beliefs, Probing probing, Exchanges exchanges, Contacts contacts) {
        this.state = state;
        this.beliefs = beliefs;
        this.probing = probing;
        this.exchanges = exchanges;
        this.contacts = contacts;
    }

    void receive(long nowNanos, Packet packet) {
        NodeId from = packet.from();
        Fact gone = state.table.tombstone(from);
        if (gone != null) {
            state.count(Counter.STALE_FACTS);
            beliefs.tell(nowNanos, from, gone);
        } else if (!from.equals(state.self.node())) {
            hear(nowNanos, packet);
        }
    }

    private void hear(long nowNanos, Packet packet) {
        state.clock.heard(nowNanos);
        NodeId from = packet.from();
        hearGossip(nowNanos, packet);
        beliefs.hearFrom(nowNanos, packet);
        Message message = packet.message();
        if (message instanceof Message.Ping ping) {
            answer(from, ping);
        } else if (message instanceof Message.Ack ack) {
            acked(nowNanos, packet, ack);
        } else if (message instanceof Message.IndirectPing ping) {
            whenKnown(from, () -> probing.relays.begin(nowNanos, from, ping));
        } else if (message instanceof Message.Nack nack) {
            probing.nacked(from, nack.sequence());
        } else if (message instanceof Message.Gone gone) {
            replaced(nowNanos, packet, gone);
        } else if (message instanceof Message.Witness witness) {
            whenKnown(from, () -> witness(nowNanos, witness));
        } else if (message instanceof Message.Summary summary) {
            whenKnown(from, () -> exchanges.answer(nowNanos, from, summary.buckets()));
        } else if (message instanceof Message.Facts facts) {
            whenKnown(from, () -> exchanged(nowNanos, from, facts));
        } else if (!(message instanceof Message.Gossip)) {
            throw new AssertionError("unhandled " + message);
        }
    }

    /** Of others a sender that is not known, perhaps as it has just joined, may say that they live, and no more. */
    private void hearGossip(long nowNanos, Packet packet) {
        NodeId from = packet.from();
        for (Fact fact : packet.gossip()) {
            boolean isHarmless = fact.status() == Status.ALIVE || fact.node().equals(from);
            if (isHarmless || state.table.find(from) != null) {
                beliefs.learn(nowNanos, fact, Beliefs.Origin.GOSSIP);
            }
        }
    }

    private void answer(NodeId from, Message.Ping ping) {
        NodeId target = ping.target();
        boolean isMeant = target.uid() == NodeId.ANY_RUN
                || target.equals(state.self.node())
                || (!state.keeps(Rule.RUNS_DIFFER) && MemberTable.isSameAddress(target, state.self.node()));
        if (isMeant) {
            boolean introduces = target.uid() == NodeId.ANY_RUN || state.table.find(from) == null;
            List<Fact> first = introduces ? List.of(state.self) : List.of();
            state.send(from, state.ack(ping.sequence(), state.self.node(), from), first);
        } else {
            state.sendBare(from, new Message.Gone(ping.sequence(), target), List.of(state.self));
        }
    }

    private void acked(long nowNanos, Packet packet, Message.Ack ack) {
        NodeId from = packet.from();
        probing.acked(nowNanos, from, ack);
        Optional<Contacts.Question> question = contacts.answered(from, ack.sequence());
        if (ack.belief().isPresent()) {
            beliefs.own.hearBelief(nowNanos, ack.belief().get());
        } else {
            state.sendBare(from, new Message.Gossip(), List.of(state.self));
        }
        if (question.isPresent()) {
            found(nowNanos, packet, question.get());
        } else {
            exchanges.compare(nowNanos, from, ack.digest());
        }
    }

    /**
     * A node was found where one was looked for. Only one run at a time listens at an address, and this one did so after the
     * question was asked: any other that was known or heard of there before the question has ended. One that became known only
     * since then may be the newer: the address is asked again.
     */
    private void found(long nowNanos, Packet packet, Contacts.Question question) {
        NodeId from = packet.from();
        NodeId sought = question.sought();
        Optional<NodeId> held = state.liveAt(from.contactPoint()).filter(run -> !run.equals(from));
        if (held.isPresent() && !held.get().equals(question.held())) {
            contacts.verify(nowNanos, from);
            return;
        }
        held.ifPresent(run -> beliefs.replace(nowNanos, run));
        if (sought.uid() != NodeId.ANY_RUN && !sought.equals(from)) {
            beliefs.replace(nowNanos, sought);
        }
        packet.gossip().forEach(fact -> beliefs.learn(nowNanos, fact, Beliefs.Origin.GOSSIP));
        if (sought.uid() == NodeId.ANY_RUN || sought.equals(from)) {
            exchanges.begin(from);
        }
    }

    /** Another run listens where {@code gone} was: it is gone for certain, and the sender is alive. */
    private void replaced(long nowNanos, Packet packet, Message.Gone gone) {
        boolean isAsked = probing.gone(gone.sequence(), gone.gone())
                || contacts.answered(packet.from(), gone.sequence()).isPresent();
        if (isAsked && MemberTable.isSameAddress(packet.from(), gone.gone())) {
            contacts.forget(gone.gone());
            beliefs.replace(nowNanos, gone.gone());
            packet.gossip().forEach(fact -> beliefs.learn(nowNanos, fact, Beliefs.Origin.GOSSIP));
        }
    }

    private void witness(long nowNanos, Message.Witness witness) {
        Fact accused = state.table.find(witness.target());
        if (accused != null
                && accused.incarnation() == witness.incarnation()
                && accused.status() == Status.SUSPECT
                && !accused.suspecting().contains(state.self.node().uid())) {
            probing.witness(nowNanos, accused);
        }
    }

    private void exchanged(long nowNanos, NodeId from, Message.Facts facts) {
        facts.facts().forEach(fact -> beliefs.learn(nowNanos, fact, originOfExchange(nowNanos)));
        exchanges.give(nowNanos, from, facts.wanted());
    }

    /** What its contacts tell a newcomer is known to all others already. */
    private Beliefs.Origin originOfExchange(long nowNanos) {
        boolean isNewcomer = nowNanos - state.startedNanos < 5 * state.intervalNanos;
        return isNewcomer ? Beliefs.Origin.WELCOME : Beliefs.Origin.EXCHANGE;
    }

    private void whenKnown(NodeId from, Runnable action) {
        if (state.table.find(from) != null) {
            action.run();
        }
    }
}
