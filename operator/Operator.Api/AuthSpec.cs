using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// Configures authentication. Adding this object enables authentication, and removing it disables authentication.
/// </summary>
public sealed record AuthSpec
{
    [JsonPropertyName("rootSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the password of the root user (superuserSecret in"
            + " CloudNativePG). Changing the Secret changes the root password. After a restore or a migration, the root"
            + " password is reset to this value. On a standby, it should contain the root password of the primary."
    )]
    public required SecretKeyReference RootSecret { get; init; }
}

public sealed record SecretKeyReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key in the Secret that contains the password.")]
    [Default("password")]
    [Pattern(Patterns.DataKey, "password", MaxLength = 253)]
    public string Key { get; init; } = "password";
}

/// <summary>
/// Records that the operator manages authentication. The operator writes this record before its first change to
/// authentication, and removes the record after its last change.
/// </summary>
public sealed record AuthStatus
{
    [JsonPropertyName("rootSecretVersion")]
    [Doc(
        "The name, key and resource version of the Secret from which the root password was set. Absent until the"
            + " password has been set."
    )]
    public string? RootSecretVersion { get; init; }

    [JsonPropertyName("agentLogin")]
    [Doc(
        "The role granted to the backup agents' user, and the UID of the Secret from which its password was set. Absent"
            + " until both have been applied."
    )]
    public string? AgentLogin { get; init; }

    [JsonPropertyName("epoch")]
    [Doc("The replication epoch to which the other fields apply. Absent until the first promotion.")]
    public long? Epoch { get; init; }
}
