package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.GraphWorkflow.Child;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Grandchild;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Root;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.function.IntFunction;

/** A numbered signal. A request belongs to one entity type, so each level has its own five types. */
public interface Signal {
    int number();

    record ToRoot0(int number) implements Request<Root, Void>, Signal {}

    record ToRoot1(int number) implements Request<Root, Void>, Signal {}

    record ToRoot2(int number) implements Request<Root, Void>, Signal {}

    record ToRoot3(int number) implements Request<Root, Void>, Signal {}

    record ToRoot4(int number) implements Request<Root, Void>, Signal {}

    record ToChild0(int number) implements Request<Child, Void>, Signal {}

    record ToChild1(int number) implements Request<Child, Void>, Signal {}

    record ToChild2(int number) implements Request<Child, Void>, Signal {}

    record ToChild3(int number) implements Request<Child, Void>, Signal {}

    record ToChild4(int number) implements Request<Child, Void>, Signal {}

    record ToGrandchild0(int number) implements Request<Grandchild, Void>, Signal {}

    record ToGrandchild1(int number) implements Request<Grandchild, Void>, Signal {}

    record ToGrandchild2(int number) implements Request<Grandchild, Void>, Signal {}

    record ToGrandchild3(int number) implements Request<Grandchild, Void>, Signal {}

    record ToGrandchild4(int number) implements Request<Grandchild, Void>, Signal {}

    /** Creates a signal for the workflow at a level of nesting. */
    static Signal of(int level, int type, int number) {
        List<IntFunction<Signal>> constructors = switch (level) {
            case 0 -> List.of(ToRoot0::new, ToRoot1::new, ToRoot2::new, ToRoot3::new, ToRoot4::new);
            case 1 -> List.of(ToChild0::new, ToChild1::new, ToChild2::new, ToChild3::new, ToChild4::new);
            default ->
                List.of(
                        ToGrandchild0::new,
                        ToGrandchild1::new,
                        ToGrandchild2::new,
                        ToGrandchild3::new,
                        ToGrandchild4::new);
        };
        return constructors.get(type).apply(number);
    }
}
