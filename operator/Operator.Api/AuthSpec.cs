using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Its presence enables authentication, and its removal disables it again.</summary>
public sealed record AuthSpec
{
    [JsonPropertyName("rootSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the password of the user root (superuserSecret in"
            + " CloudNativePG). When it changes, so does root's password. After a restore root has it again, whatever"
            + " the backup says."
    )]
    public required SecretKeyReference RootSecret { get; init; }
}

public sealed record SecretKeyReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key of its data.")]
    [Default("password")]
    [Pattern(Patterns.DataKey, "password", MaxLength = 253)]
    public string Key { get; init; } = "password";
}

/// <summary>Is there while authentication is the operator's doing: it is written before the first effect, and taken
/// away after the last.</summary>
public sealed record AuthStatus
{
    [JsonPropertyName("rootSecretVersion")]
    [Doc("The Secret, its key and its resource version of which root has the password; absent until root has it.")]
    public string? RootSecretVersion { get; init; }

    [JsonPropertyName("agentLogin")]
    [Doc(
        "The role of the backup agents' user, and the uid of the Secret whose password it has; absent until it"
            + " has both."
    )]
    public string? AgentLogin { get; init; }
}
