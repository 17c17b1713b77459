using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel("has(self.url) != has(self.from)", "a snapshot must set exactly one of 'url' and 'from'")]
[Cel("has(self.from) == has(self.path)", "'from' and 'path' must be set together")]
[Cel(
    "has(self.url) || !(has(self.credentialsSecretRef) || has(self.caSecretRef))",
    "credentialsSecretRef and caSecretRef apply only to 'url'; if you use 'from', set them in the backup target"
)]
public sealed record SnapshotSpec
{
    [Doc(
        "URL of the snapshot file, such as https://files.example/etcd.db. The server must have a public address, unless"
            + " the operator's --allowed-snapshot-urls flag allows the URL."
    )]
    [Pattern(
        "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$",
        "https://files.example/etcd.db",
        MaxLength = 2048
    )]
    public string? Url { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace with the credentials for 'url'. The value of its 'authorization' key, such as"
            + " 'Bearer TOKEN', is sent as the Authorization header."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [JsonPropertyName("caSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the CA certificate used to verify the server at 'url'. If"
            + " omitted, the system trust store is used."
    )]
    public CASecretReference? CASecret { get; init; }

    [Doc("The volume, bucket or container that contains the snapshot file. Use it instead of 'url'.")]
    public BackupTargetSpec? From { get; init; }

    [Doc("Path of the snapshot file, relative to the prefix of the location in 'from', such as old/etcd.db.")]
    [Pattern(Patterns.ObjectPath, "old/etcd.db", MaxLength = 512)]
    public string? Path { get; init; }
}

public sealed record CASecretReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key in the Secret that contains the PEM-encoded CA certificates.")]
    [Default("ca.crt")]
    [Pattern(Patterns.DataKey, "ca.crt", MaxLength = 253)]
    public string Key { get; init; } = "ca.crt";
}
