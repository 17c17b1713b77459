using System.Security.Cryptography;
using System.Text;
using k8s.Models;

namespace Operator.Core;

/// <summary>A user that the operator makes where authentication is on, with a Secret that holds its password.</summary>
public sealed record SystemUser
{
    public const string Key = "password";

    /// <summary>The only key of the operator's Secret that members receive; see <see cref="MemberAuth"/>.</summary>
    public const string SetupKey = "setup-password";

    /// <summary>Built into the store: read and write all keys, and compact, as kube-apiserver does.</summary>
    public const string ReadWriteRole = "store:readwrite";

    /// <summary>Of the store: whoever has it may take copies of everything and do nothing else.</summary>
    public const string BackupRole = "store:backup";

    public const string RootRole = "root";

    /// <summary>
    /// The operator's own, with the role root: root's password can be changed by anybody, lost or forgotten, and
    /// members are still looked after.
    /// </summary>
    public static readonly SystemUser Operator = new("store-operator", "operator-login");

    /// <summary>The backup agents'.</summary>
    public static readonly SystemUser Agents = new("store-agent", "agent-login");

    public static readonly IReadOnlyList<SystemUser> All = [Operator, Agents];

    readonly string suffix;

    SystemUser(string user, string suffix) => (User, this.suffix) = (user, suffix);

    public string User { get; }

    public string SecretOf(string cluster) => $"{cluster}-{suffix}";

    public V1Secret Build(StoreCluster cluster, string password)
    {
        var data = new Dictionary<string, string?> { ["username"] = User, [Key] = password };
        if (this == Operator)
            data[SetupKey] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
        var secret = OwnedSecret.Build(cluster, SecretOf(cluster.Metadata.Name), "Opaque", version: null, data);
        secret.Immutable = true;
        return secret;
    }
}
