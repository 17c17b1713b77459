using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;

namespace Store.State.Tenants;

/// <summary>
/// Groups the changes of a restore or import into batches that apply quickly, so that other tenants' requests are not
/// delayed. A change that exceeds the size of a batch gets a batch of its own.
/// </summary>
public sealed class TenantBatcher(int maxRequestBytes)
{
    /// <summary>
    /// The number of bytes by which a batch may exceed the maximum request size. A put that was accepted from a client
    /// must still fit after the tenant's prefix and the fields of the batch have been added.
    /// </summary>
    public const int OverheadBytes = 256;

    const int MaxChanges = 200,
        MaxBytes = 256 << 10,
        FieldHeaderBytes = 6;

    TenantBatch batch = new();
    int changes;
    long bytes;

    /// <summary>Adds a put. Like the other overloads, returns the previous batch if the change did not fit.</summary>
    public TenantBatch? Add(PutRequest put) => Add(put.CalculateSize(), next => next.Puts.Add(put));

    public TenantBatch? Add(LeaseGrantRequest lease) => Add(lease.CalculateSize(), next => next.Leases.Add(lease));

    public TenantBatch? Add(ByteString deleted) => Add(deleted.Length, next => next.Deletes.Add(deleted));

    /// <summary>Returns the changes that have not been returned yet, or <c>null</c> if there are none.</summary>
    public TenantBatch? Flush()
    {
        var full = changes > 0 ? batch : null;
        batch = new();
        changes = 0;
        bytes = 0;
        return full;
    }

    TenantBatch? Add(int size, Action<TenantBatch> add)
    {
        size += FieldHeaderBytes;
        var full = changes == MaxChanges || bytes + size > Math.Min(MaxBytes, maxRequestBytes) ? Flush() : null;
        add(batch);
        changes = changes + 1;
        bytes = bytes + size;
        return full;
    }
}
