import dev.muster.testkit.history.Outcome;
