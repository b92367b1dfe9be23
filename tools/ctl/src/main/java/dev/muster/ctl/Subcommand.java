package dev.muster.ctl;

import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The base class of every subcommand that performs an action. Groups such as {@code journal} only contain subcommands
 * and do not extend it.
 */
abstract class Subcommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // Injected by picocli.
    private CommandSpec spec;

    abstract CtlExitCode run(Ctl ctl);

    @Override
    public final Integer call() {
        return run((Ctl) spec.root().userObject()).code();
    }
}
