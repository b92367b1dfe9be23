package dev.muster.simulation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;

/** Some directions in which nothing arrives, from when it is made until it is healed. Cuts may overlap. */
public final class NetworkCut {
    private final List<OutboundCut> outboundCuts = new ArrayList<>();

    /** All directions of one cut that begin at one host. */
    static final class OutboundCut {
        private final VirtualHost<?> from;
        private final BitSet to;

        private OutboundCut(VirtualHost<?> from, BitSet to) {
            this.from = from;
            this.to = to;
        }

        boolean covers(VirtualHost<?> recipient) {
            return to.get(recipient.index);
        }
    }

    NetworkCut() {}

    /** Everything from each of these to each of those. */
    <M> void add(Collection<VirtualHost<M>> from, Collection<VirtualHost<M>> to) {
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
