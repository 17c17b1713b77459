using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel("has(self.url) != has(self.from)", "a snapshot is at one of url and from")]
[Cel("has(self.from) == has(self.path)", "from and path go together")]
[Cel(
    "has(self.url) || !(has(self.credentialsSecretRef) || has(self.caSecretRef))",
    "credentialsSecretRef and caSecretRef go with url; from has its own"
)]
public sealed record SnapshotSpec
{
    [Doc(
        "Where the file is, such as https://files.example/etcd.db. Its server needs a public address, unless"
            + " the operator allows the URL (--allowed-snapshot-urls)."
    )]
    [Pattern(
        "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?/[A-Za-z0-9/._~%!$&()*+,;=:@?-]+$",
        "https://files.example/etcd.db",
        MaxLength = 2048
    )]
    public string? Url { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with authorization: what the server of url wants in the header of"
            + " that name, such as Bearer and a token."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [JsonPropertyName("caSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the authority that the certificate of url's server is of. The"
            + " usual ones when absent."
    )]
    public AuthorityReference? Authority { get; init; }

    [Doc("The volume, bucket or container that the file lies in, where it has no URL.")]
    public BackupTargetSpec? From { get; init; }

    [Doc("The file's path there, below its prefix, such as old/etcd.db.")]
    [Pattern(Patterns.ObjectPath, "old/etcd.db", MaxLength = 512)]
    public string? Path { get; init; }
}

public sealed record AuthorityReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key of its data, which holds certificates as PEM.")]
    [Default("ca.crt")]
    [Pattern(Patterns.DataKey, "ca.crt", MaxLength = 253)]
    public string Key { get; init; } = "ca.crt";
}
