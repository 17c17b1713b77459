using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>A user that the operator creates when authentication is enabled, with a Secret for its password.</summary>
public sealed record SystemUser
{
    public const string Key = "password";

    /// <summary>
    /// The key of the setup password in the operator's Secret. No other entry of that Secret is passed to members. See
    /// <see cref="MemberAuth"/>.
    /// </summary>
    public const string SetupKey = "setup-password";

    /// <summary>
    /// The built-in store role that grants permission to read and write all keys and to run compactions. kube-apiserver
    /// requires these permissions.
    /// </summary>
    public const string ReadWriteRole = "store:readwrite";

    /// <summary>The store's built-in role that allows backing up all data and nothing else.</summary>
    public const string BackupRole = "store:backup";

    public const string RootRole = "root";

    /// <summary>
    /// The operator's own user, which has the root role. It lets the operator keep managing the members even if the
    /// root password is changed or lost.
    /// </summary>
    public static readonly SystemUser Operator = new("store-operator", SecretNames.OperatorLogin);

    /// <summary>The user of the backup agents.</summary>
    public static readonly SystemUser Agents = new("store-agent", SecretNames.AgentLogin);

    public static readonly IReadOnlyList<SystemUser> All = [Operator, Agents];

    readonly Func<string, string> secretOf;

    SystemUser(string user, Func<string, string> secretOf)
    {
        User = user;
        this.secretOf = secretOf;
    }

    public string User { get; }

    /// <summary>
    /// Returns whether the agents' user must exist. A standby that takes backups gets it from the primary.
    /// </summary>
    public static bool NeedsAgents(StoreClusterSpec spec) =>
        spec.Backup is not null || spec.Replication?.Sites is not null;

    public string SecretOf(string cluster) => secretOf(cluster);

    /// <param name="setupPassword">
    /// Independent of <paramref name="password"/>, which the target of a tenant's move receives.
    /// </param>
    public V1Secret Build(StoreCluster cluster, string password, string setupPassword)
    {
        var data = new Dictionary<string, string?> { ["username"] = User, [Key] = password };
        if (this == Operator)
            data[SetupKey] = setupPassword;
        var secret = OwnedSecret.Build(cluster, SecretOf(cluster.Metadata.Name), "Opaque", version: null, data);
        // The kubelet never reloads an immutable Secret, even if it is recreated, and the agents read a mounted file.
        secret.Immutable = this == Operator;
        return secret;
    }
}
