package dev.muster.sharding;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.util.List;

/** Builds entity protocols as a node does, for tests of internal packages. */
public final class TestProtocols {
    private TestProtocols() {}

    public static TypeProtocol of(EntityType<?> type) {
        return EntityTypeAccess.protocolOf(ProtocolTable.of(List.of(type)), type.name());
    }
}
