using Google.Protobuf;
using Store.State.Mvcc;

namespace Store.State.Auth;

/// <summary>Lists the stored keys to which <see cref="Authorization"/> admits an authenticated user.</summary>
public static class PermittedKeys
{
    /// <summary>Returns the parts of a range in etcd API form that the user may read, in key order.</summary>
    public static IEnumerable<KeySpan> Readable(AuthView auth, string? user, (ByteString Key, ByteString End) range) =>
        Within(range, SpansOf(auth, user, permissions => permissions.Readable));

    /// <summary>Returns the parts of a range in etcd API form that the user may write, in key order.</summary>
    public static IEnumerable<KeySpan> Writable(AuthView auth, string? user, (ByteString Key, ByteString End) range) =>
        Within(range, SpansOf(auth, user, permissions => permissions.Writable));

    static IEnumerable<KeySpan> SpansOf(AuthView auth, string? name, Func<KeyPermissions, KeyRanges> select) =>
        (auth.Enabled, auth.Users.GetValueOrDefault(name ?? "")) switch
        {
            (false, _) or (_, { IsRoot: true }) => [KeySpan.All],
            (_, { } user) => select(auth.PermissionsOf(user)).Spans,
            _ => [],
        };

    static IEnumerable<KeySpan> Within((ByteString Key, ByteString End) range, IEnumerable<KeySpan> spans) =>
        spans.Select(KeySpan.Of(range.Key, range.End).Intersect).Where(span => span.From != span.To);
}
