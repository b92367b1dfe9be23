package dev.muster.sharding;

import dev.muster.sharding.codec.TypeProtocol;
import java.util.List;

/** Protocols as a node makes them, for tests of what is inside. */
public final class TestProtocols {
    private TestProtocols() {}

    public static TypeProtocol of(EntityType<?> type) {
        return ProtocolTable.of(List.of(type)).protocolOf(type.name());
    }
}
