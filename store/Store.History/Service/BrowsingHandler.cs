using Google.Protobuf;
using Grpc.Core;
using Store.History.Browsing;
using Store.Node.Loop;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>Tells the console which keys its user may access, and searches them by name.</summary>
public sealed class BrowsingHandler(INode node, MemberIdentity identity, HistoryContextFactory contexts)
{
    /// <summary>As a key, it is the lowest one. As the end of a range, it means that the range has no end.</summary>
    static readonly ByteString Zero = ByteString.CopyFrom(0);

    public ValueTask<RpcResult> PermissionsAsync(PermissionsRequest _, RpcCall call)
    {
        var view = node.View;
        var user = call.Credentials.User;
        var everyKey = call.Keyspace.ToStored(Zero, Zero);
        var response = new PermissionsResponse
        {
            Header = identity.Header(view.Revision, node.Status),
            Readable = { PermittedKeys.Readable(view.Auth, user, everyKey).Select(ToClient) },
            Writable = { PermittedKeys.Writable(view.Auth, user, everyKey).Select(ToClient) },
        };
        if (call.Keyspace == Keyspace.Whole && view.Auth.KeyspaceOf(user) == Keyspace.Whole)
            response.Tenants.AddRange(
                view.Auth.Tenants.All.Where(tenant => !tenant.IsRoleTenant)
                    .Select(tenant => new TenantName { Name = tenant.Name, Prefix = tenant.Keys.From })
            );
        return new(RpcResult.Of(response));

        // The end of the caller's keyspace has no form as one of its keys.
        PermittedRange ToClient(KeySpan span) =>
            new()
            {
                Key = call.Keyspace.ToClient(span.From),
                RangeEnd =
                    span.RangeEnd == everyKey.RangeEnd && call.Keyspace.Bounds is null
                        ? Zero
                        : call.Keyspace.ToClient(span.RangeEnd),
            };
    }

    public async Task SearchAsync(SearchRequest request, RpcCall call)
    {
        if (request.Text.Length > KeySearch.MaxTextBytes)
            throw StatusMapping.ToException(
                StatusCode.InvalidArgument,
                $"the text to search for must not be longer than {KeySearch.MaxTextBytes} bytes"
            );
        var range = (request.Key, request.RangeEnd);
        using var context = await contexts.OpenAsync(call, range, isYaml: false);
        var search = new KeySearch(
            context.Reader,
            request,
            PermittedKeys.Readable(node.View.Auth, call.Credentials.User, range)
        );
        await context.ScanAllAsync(search.Step);
        search.Response.Header = context.Header;
        await context.Responses.SendAsync(search.Response);
    }
}
