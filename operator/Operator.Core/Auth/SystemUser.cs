using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>A user that the operator creates when authentication is enabled, with a Secret for its password.</summary>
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
    public static readonly SystemUser Operator = new("store-operator", SecretNames.OperatorLogin);

    /// <summary>The backup agents'.</summary>
    public static readonly SystemUser Agents = new("store-agent", SecretNames.AgentLogin);

    public static readonly IReadOnlyList<SystemUser> All = [Operator, Agents];

    readonly Func<string, string> secretOf;

    SystemUser(string user, Func<string, string> secretOf) => (User, this.secretOf) = (user, secretOf);

    public string User { get; }

    public string SecretOf(string cluster) => secretOf(cluster);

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
