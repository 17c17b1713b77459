using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.Kubernetes.Undo;

/// <summary>The keyspace in which an API server stores its objects, with its history.</summary>
public interface IObjectStorage
{
    /// <summary>The tenant whose keys root selects, or <c>null</c> for the user's own keyspace.</summary>
    string? Tenant { get; }

    IAsyncEnumerable<ChangesResponse> ChangesAsync(ChangesRequest request);

    IAsyncEnumerable<DifferenceResponse> DifferenceAsync(DifferenceRequest request);

    IAsyncEnumerable<ContentResponse> ContentAsync(ContentRequest request);

    /// <summary>Reads keys as they are after every write that was acknowledged before the call.</summary>
    Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation);

    /// <summary>Returns the storage for writes, which is etcd if an earlier read found a shadow.</summary>
    /// <exception cref="Protocol.ConfigurationException">etcd cannot be reached.</exception>
    Task<IObjectStorage> ForWritesAsync();

    /// <summary>Sends a transaction. It cannot be canceled, so that the caller learns its outcome.</summary>
    Task<TxnResponse> TxnAsync(TxnRequest request);
}
