package dev.muster.sharding.cluster.release;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.build.Seeds;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.bridge.startup.StoreView;
import dev.muster.sharding.bridge.startup.StoredDataCheck;
import dev.muster.sharding.cluster.release.ReleaseLineage.Change;
import dev.muster.sharding.cluster.release.ReleaseLineage.Edition;
import dev.muster.sharding.cluster.release.ReleaseLineage.Hosted;
import dev.muster.sharding.cluster.release.ReleaseLineage.Totals;
import dev.muster.sharding.core.entity.EntityTypeContext;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.schema.DataRisk;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredData;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import dev.muster.sharding.workflow.saga.WorkflowState;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import static org.assertj.core.api.Assertions.assertThat;

final class MemoryContractStore implements ContractStore {
    ReleaseContract current = ReleaseContract.EMPTY;

    @Override
    public CompletionStage<StoredContract> read() {
        return CompletableFuture.completedFuture(new StoredContract(0, current));
    }

    @Override
    public CompletionStage<?> replace(StoredContract previous, ReleaseContract next) {
        current = ReleaseContract.parse(next.toText());
        return CompletableFuture.completedFuture(current);
    }
}
