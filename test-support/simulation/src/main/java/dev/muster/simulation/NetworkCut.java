package dev.muster.simulation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;

/** A set of link directions that drop all messages until the cut is healed. Cuts may overlap. */
public final class NetworkCut {
    private final List<OutboundCut> outboundCuts = new ArrayList<>();

    /** The part of a network cut that blocks messages from one sending host to a set of recipients. */
    static final class OutboundCut {
        private final VirtualHost<?> from;
        private final BitSet to;

        private OutboundCut(VirtualHost<?> from, BitSet to) {
            this.from = from;
            this.to = to;
        }

        boolean blocksMessagesTo(VirtualHost<?> recipient) {
            return to.get(recipient.index);
        }
    }

    NetworkCut() {}

    /** Cuts the direction from every host in {@code from} to every host in {@code to}. */
    <M> void cutLinks(Collection<VirtualHost<M>> from, Collection<VirtualHost<M>> to) {
        BitSet indices = new BitSet();
        to.forEach(host -> indices.set(host.index));
        for (VirtualHost<M> host : from) {
            OutboundCut outboundCut = new OutboundCut(host, indices);
            outboundCuts.add(outboundCut);
            host.addCut(outboundCut);
        }
    }

    void heal() {
        outboundCuts.forEach(outboundCut -> outboundCut.from.removeCut(outboundCut));
        outboundCuts.clear();
    }
}
