package dev.muster.entityapi.spi;

import dev.muster.sharding.BlockingService;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Creates the actions that the functions of workflow steps return. {@link Workflow} documents them. */
public interface ActionFactory {
    /** Creates the request that starts a child workflow. */
    interface ChildStart {
        Request<?, ?> create(String parentType, int depth);
    }

    DeclaredAction ask(EntityRef<?> to, Object request);

    DeclaredAction call(Function<String, ? extends CompletionStage<?>> service);

    DeclaredAction callBlocking(BlockingService<?> service);

    DeclaredAction startChild(EntityRef<?> child, EntityRef<?> parent, ChildStart start);

    DeclaredAction pause(Duration duration);

    DeclaredAction awaitSignal();

    DeclaredAction choose(String target);

    DeclaredAction nothing();

    DeclaredAction refuse(String code, String reason);
}
