package io.millrace.broker.start;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.User;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigException;
import io.millrace.broker.config.Settings;
import io.millrace.broker.login.AccessAdmin;
import io.millrace.broker.login.Logins;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the user of {@code admin.password-file} in a cluster without users. The last administrator cannot be deleted,
 * so this happens once. Brokers may try at the same time, because a creation never replaces a user. Thread safe.
 */
record FirstAdministrator(String name, ConfiguredFile file) {
    private static final Logger LOG = LoggerFactory.getLogger(FirstAdministrator.class);
    /** This is more than the longest password takes. */
    private static final int MAX_BYTES = 8 << 10;

    /**
     * Returns null if no administrator is configured.
     *
     * @throws ConfigException if the name is invalid
     */
    static @Nullable FirstAdministrator of(BrokerConfig.Administrator config) {
        Path path = config.passwordFile();
        if (path == null) {
            return null;
        }
        String fault =
                new User(config.user(), User.Method.PASSWORD, Set.of(), true, List.of(), 0, Namespace.DEFAULT).fault();
        if (fault != null) {
            throw new ConfigException(ErrorCode.INVALID_CONFIG, Settings.ADMIN_USER.key() + ": " + fault);
        }
        return new FirstAdministrator(config.user(), new ConfiguredFile(Settings.ADMIN_PASSWORD_FILE, path));
    }

    /** Throws a {@link ConfigException} if the password is needed, and its file is unusable. */
    void check(Logins logins, AccessImage access) {
        if (logins.isPossible() && access.users().isEmpty()) {
            var _ = password();
        }
    }

    /** @param access the users of the cluster, which must be up to date */
    void createIfFirst(Logins logins, AccessImage access) {
        if (!logins.isPossible()) {
            LOG.warn("Ignoring admin.password-file, because a broker that is not secured has no users");
        } else if (access.users().isEmpty()) {
            Caller local = logins.checked(Access.LOCAL_ADMINISTRATOR, "", new Credential.Checked());
            var _ = logins.admin().createUser(local, name, User.Method.PASSWORD, List.of(), true, password());
            LOG.info("Created the administrator {} with the password in {}", name, file.path());
        } else if (access.user(name) == null) {
            LOG.info("Not creating the administrator {}, because the cluster already has users", name);
        }
    }

    /** Returns the only line of the file, without a byte order mark. No error message contains a part of it. */
    String password() {
        String text = file.decode(file.read(MAX_BYTES));
        if (text.isBlank()) {
            throw file.refused("The file is empty. Write the password into it.");
        }
        if (text.lines().skip(1).anyMatch(line -> !line.isBlank())) {
            throw file.refused("The file has several lines. It must contain only the password.");
        }
        String password = text.lines().findFirst().orElseThrow();
        try {
            AccessAdmin.checkPassword(password);
        } catch (FaultException e) {
            throw file.refused(e.fault().message());
        }
        return password;
    }
}
