package dev.muster.runtime.kit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.simulation.SimulatedApplication;
import dev.muster.sharding.simulation.SimulatedNode;
import java.util.List;

/** The application that a {@code Node.Builder} declares, as a simulation runs it. */
public final class DeclaredApplication implements SimulatedApplication {
    private final NodeDeclarations declarations;
    private final Config config;

    public DeclaredApplication(NodeDeclarations declarations) {
        this.declarations = declarations;
        this.config = ConfigFactory.parseMap(declarations.settings())
                .withFallback(ConfigFactory.load().withOnlyPath("muster"));
    }

    @Override
    public Config config() {
        return config;
    }

    @Override
    public List<EntityType<?>> entityTypes(SimulatedNode node) {
        return declarations.entityTypes();
    }
}
