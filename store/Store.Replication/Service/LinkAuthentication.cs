using System.Globalization;
using Google.Protobuf;
using Store.Node.Loop;
using Store.Replication.Sources;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Replication.Service;

/// <summary>Identifies the callers of <see cref="SourceService"/> before their requests are read.</summary>
public sealed class LinkAuthentication(INode node, SourceFactory sources)
{
    public async ValueTask<StoreError> CheckKeyAsync(RpcCall call)
    {
        if (TenantOf(call) == 0)
            return sources.IsSiteKey(KeyHashOf(call)) ? StoreError.None : StoreError.PermissionDenied;
        // The key may have just been added through another member.
        if (
            CheckMoveKey(call) != StoreError.None
            && await node.ReadIndexAsync(call) is not StoreError.None and var error
        )
            return error;
        return CheckMoveKey(call);
    }

    /// <summary>Accepts a caller that knows the random ID of this site's first epoch.</summary>
    public ValueTask<StoreError> CheckOriginAsync(RpcCall call) =>
        new(
            node.View.Replication is { Latest: not null, Epochs: [{ Id: not 0 } origin, ..] }
            && HeaderOf(call, ReplicationKeys.OriginHeader) == $"{origin.Id}"
                ? StoreError.None
                : StoreError.PermissionDenied
        );

    /// <summary>Returns the ID of the tenant that the caller's key is for, or 0 for a site.</summary>
    internal static uint TenantOf(RpcCall call) =>
        uint.TryParse(HeaderOf(call, ReplicationKeys.TenantHeader), CultureInfo.InvariantCulture, out var id) ? id : 0;

    internal static ByteString KeyHashOf(RpcCall call) =>
        ReplicationKeys.Hash(HeaderOf(call, ReplicationKeys.KeyHeader));

    internal static void RequireScope(RpcCall call, uint? tenant)
    {
        if ((tenant ?? 0) != TenantOf(call))
            throw StatusMapping.ToException(StoreError.PermissionDenied);
    }

    static string HeaderOf(RpcCall call, string name) => call.Http.Request.Headers[name].ToString();

    StoreError CheckMoveKey(RpcCall call) =>
        node.View.Auth.Tenants.Find(TenantOf(call)) is not { } tenant ? StoreError.TenantNotFound
        : tenant.Record.MoveKeys.Contains(KeyHashOf(call)) ? StoreError.None
        : StoreError.PermissionDenied;
}
