package dev.muster.ctl;

import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command below {@link Ctl}, at any depth. */
abstract class Subcommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    abstract CtlExitCode run(Ctl ctl);

    @Override
    public final Integer call() {
        return run((Ctl) spec.root().userObject()).code();
    }
}
