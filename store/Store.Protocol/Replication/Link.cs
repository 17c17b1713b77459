namespace Store.Protocol.Replication;

public sealed partial class Link
{
    /// <summary>Whether this link of a whole cluster makes it a standby whose source is etcd.</summary>
    public bool IsShadow => this is { Source.IsEtcd: true, Site: "" };
}
