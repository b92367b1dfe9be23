package dev.muster.faults.packet;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The connections seen, at most so many; the one that was quiet longest is forgotten. Not thread safe. */
final class TcpFlowTable {
    static final int CAPACITY = 4096;

    private final LinkedHashMap<TcpFlow.Key, TcpFlow> flows = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<TcpFlow.Key, TcpFlow> eldest) {
            return size() > CAPACITY;
        }
    };

    /** Takes note of a segment; whether it belongs to a connection that has been broken. */
    boolean trackAndCheckReset(TcpSegment segment) {
        return flows.computeIfAbsent(TcpFlow.Key.of(segment), TcpFlow::new).trackAndCheckReset(segment);
    }

    /** Breaks all between the two; what tells their ends. */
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
