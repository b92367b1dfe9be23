package dev.muster.sharding;

import dev.muster.sharding.foundation.protocol.TypeProtocol;
import java.util.List;

/** Builds entity protocols as a node does, for tests of internal packages. */
public final class TestProtocols {
    private TestProtocols() {}

    public static TypeProtocol of(EntityType<?> type) {
        return ProtocolTable.of(List.of(type)).types().get(type.name());
    }
}
