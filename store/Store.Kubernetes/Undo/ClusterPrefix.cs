using System.Globalization;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Finds the prefix under which an API server stores its objects, and proves that it uses this keyspace. Otherwise, a
/// wrong kubectl context would copy objects, including Secrets, into another cluster.
/// </summary>
sealed class ClusterPrefix(IObjectStorage connection, ApiServer server, CancellationToken cancellation)
{
    /// <summary>The key of an object that every cluster has, without the prefix.</summary>
    const string Anchor = "namespaces/kube-system";

    /// <param name="selected">The start of the selected keys, or an empty string.</param>
    /// <exception cref="ConfigurationException">
    /// The API server is unreachable or stores its objects elsewhere.
    /// </exception>
    public async Task<string> FindAsync(string selected)
    {
        var anchor = await ReadAnchorAsync();
        await foreach (var prefix in CandidatesAsync(selected, anchor.Version))
            if (await IsBackedByAsync(prefix, anchor))
                return StartsWith(selected, prefix) || StartsWith(prefix, selected)
                    ? prefix
                    : throw new ConfigurationException(
                        $"the API server at {server.Name} stores its objects under {ControlCharacters.Escape(prefix)},"
                            + $" not under {ControlCharacters.Escape(selected)}; select another with --context"
                    );
        throw new ConfigurationException(
            $"the API server at {server.Name} does not store its objects in this keyspace; select the right cluster"
                + $" with --context or --kubeconfig. For a tenant's cluster, root must add --tenant, and other users"
                + $" may have to specify the key prefix"
        );
    }

    /// <summary>Returns the prefixes to try. The search comes last, because it requires access to all keys.</summary>
    async IAsyncEnumerable<string> CandidatesAsync(string selected, long anchorVersion)
    {
        for (var end = selected.Length; end > 0; end--)
            if (selected[end - 1] == '/')
                yield return selected[..end];
        yield return KubernetesKey.DefaultPrefix;
        var range = new KeySelection(selected.EndsWith('/') ? selected : "", HasPrefixFlag: true);
        var search = new RangeRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            KeysOnly = true,
            MinModRevision = anchorVersion,
            MaxModRevision = anchorVersion,
        };
        foreach (var found in (await TryRangeAsync(search))?.Kvs ?? [])
            if (found.Key.ToStringUtf8() is var key && key.EndsWith("/" + Anchor, StringComparison.Ordinal))
                yield return key[..^Anchor.Length];
    }

    /// <summary>
    /// A cluster that was cloned from a backup has the same objects. It is recognized by its current revision, which
    /// for the right API server is between two readings of the store's.
    /// </summary>
    async Task<bool> IsBackedByAsync(string prefix, (string Uid, long Version, long Revision) anchor)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8(prefix + Anchor) };
        if (await TryRangeAsync(request) is not { Kvs: [var stored] } before || stored.ModRevision != anchor.Version)
            return false;
        if (
            !KubernetesObject.IsEncrypted(stored.Value)
            && stored.Value.Span.IndexOf(Encoding.UTF8.GetBytes(anchor.Uid)) < 0
        )
            return false;
        var revision = (await ReadAnchorAsync()).Revision;
        var after = await connection.RangeAsync(request, cancellation);
        return before.Header.Revision <= revision && revision <= after.Header.Revision;
    }

    async Task<(string Uid, long Version, long Revision)> ReadAnchorAsync()
    {
        var list = await server.GetAsync("/api/v1/namespaces?fieldSelector=metadata.name%3Dkube-system", cancellation);
        if (!list.IsSuccess)
            throw new ConfigurationException($"cannot identify the Kubernetes cluster: {list.Message}");
        var metadata = list.Body.Items("items").FirstOrDefault().Field("metadata");
        return
            metadata.Text("uid") is { } uid
            && long.TryParse(metadata.Text("resourceVersion"), CultureInfo.InvariantCulture, out var version)
            && long.TryParse(list.Body.Text("metadata", "resourceVersion"), CultureInfo.InvariantCulture, out var now)
            ? (uid, version, now)
            : throw new ConfigurationException($"the API server at {server.Name} has no kube-system namespace");
    }

    async Task<RangeResponse?> TryRangeAsync(RangeRequest request)
    {
        try
        {
            return await connection.RangeAsync(request, cancellation);
        }
        catch (ClientException e)
            when (e.InnerException is RpcException { StatusCode: StatusCode.PermissionDenied }
                && connection.Tenant is null
            )
        {
            return null;
        }
    }

    static bool StartsWith(string text, string start) => text.StartsWith(start, StringComparison.Ordinal);
}
