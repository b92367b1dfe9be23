package dev.muster.persistence.postgresql.connection;

import dev.muster.persistence.store.LoginBackoff;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Applies one {@link LoginBackoff} to all connections that a node opens to a database. Thread safe. */
final class Logins {
    private final LoginBackoff<SQLException> backoff = new LoginBackoff<>();

    interface Login {
        Connection run() throws SQLException;
    }

    /** Logs in, or repeats the last rejection without contacting the server. */
    Connection attempt(Login login) throws SQLException {
        Optional<SQLException> rejection = backoff.rejectionUnlessDue(System.nanoTime());
        if (rejection.isPresent()) {
            throw rejection.get();
        }
        try {
            Connection connection = login.run();
            backoff.reset();
            return connection;
        } catch (SQLException failed) {
            if (SqlErrors.isRejectedLogin(failed)) {
                backoff.onRejected(failed, System.nanoTime());
            } else {
                backoff.reset();
            }
            throw failed;
        }
    }
}
