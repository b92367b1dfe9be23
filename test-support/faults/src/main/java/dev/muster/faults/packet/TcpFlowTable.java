package dev.muster.faults.packet;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A bounded table of observed TCP connections, which evicts the least recently used one. Not thread safe. */
final class TcpFlowTable {
    static final int CAPACITY = 4096;

    private final LinkedHashMap<TcpFlow.Key, TcpFlow> flows = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<TcpFlow.Key, TcpFlow> eldest) {
            return size() > CAPACITY;
        }
    };

    /** Records a segment and returns whether its connection has been reset. */
    boolean trackAndCheckReset(TcpSegment segment) {
        return flows.computeIfAbsent(TcpFlow.Key.of(segment), TcpFlow::new).trackAndCheckReset(segment);
    }

    /** Resets all connections between the two addresses and returns the RST packets for their ends. */
    List<Ipv4Packet> resetAllBetween(int firstAddress, int secondAddress) {
        List<Ipv4Packet> resets = new ArrayList<>();
        flows.forEach((key, flow) -> {
            if (key.isBetween(firstAddress, secondAddress)) {
                resets.addAll(flow.forceReset());
            }
        });
        return resets;
    }
}
