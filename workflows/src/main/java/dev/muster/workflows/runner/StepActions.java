package dev.muster.workflows.runner;

import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entityapi.spi.ActionFactory;
import dev.muster.sharding.BlockingService;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Creates {@link StepAction}s for the API. */
public final class StepActions implements ActionFactory {
    public static final StepActions INSTANCE = new StepActions();

    private StepActions() {}

    @Override
    public StepAction ask(EntityRef<?> to, Object request) {
        OutboxTarget target = OutboxTarget.of(to);
        return new StepAction.Ask(target.entityName(), request, target.encodeRequest(request));
    }

    @Override
    public StepAction call(Function<String, ? extends CompletionStage<?>> service) {
        return new StepAction.Call(attempt -> attempt.call(service));
    }

    @Override
    public StepAction callBlocking(BlockingService<?> service) {
        return new StepAction.Call(attempt -> attempt.callBlocking(service));
    }

    @Override
    public StepAction startChild(EntityRef<?> child, EntityRef<?> parent, ChildStart start) {
        OutboxTarget target = OutboxTarget.of(child);
        String parentType = OutboxTarget.of(parent).entityName().type();
        return new StepAction.StartChild(
                target.entityName().type(), depth -> target.encodeRequest(start.create(parentType, depth)));
    }

    @Override
    public StepAction pause(Duration duration) {
        return new StepAction.Pause(duration);
    }

    @Override
    public StepAction awaitSignal() {
        return new StepAction.AwaitSignal();
    }

    @Override
    public StepAction choose(String target) {
        return new StepAction.Choice(target);
    }

    @Override
    public StepAction nothing() {
        return new StepAction.Nothing();
    }

    @Override
    public StepAction refuse(String code, String reason) {
        return new StepAction.Refuse(code, reason);
    }
}
