using Google.Protobuf;
using Store.State.Auth;
using Store.State.Leases;
using Xunit;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.State.Tests;

/// <summary>
/// Verifies that merged permissions give the same result as evaluating each permission separately. The tests cover
/// open-ended ranges and all keys of up to two letters from a three-letter alphabet.
/// </summary>
public class KeyRangesTests
{
    const string Letters = "abc";
    static readonly string[] Keys =
    [
        .. Letters.Select(a => $"{a}"),
        .. Letters.SelectMany(a => Letters.Select(b => $"{a}{b}")),
    ];
    static readonly string[] Ends = ["", "\0", .. Keys];

    [Fact]
    public void A_range_is_covered_exactly_when_each_of_its_keys_is_permitted()
    {
        for (var seed = 1; seed <= 300; seed++)
        {
            var ranges = CreateRandomRanges(new(seed), out var permissions);
            foreach (var key in Keys)
            {
                foreach (var end in Ends.Where(end => end is "" or "\0" || string.CompareOrdinal(key, end) < 0))
                {
                    var expected = KeysOf(key, end)
                        .All(each => permissions.Any(permission => Permits(permission, each)));
                    Assert.True(
                        expected == ranges.Covers(Text(key).Span, Text(end).Span),
                        $"seed {seed}: range [{key}, {end}), permissions {string.Join(' ', permissions)}"
                    );
                }
            }
        }
    }

    [Fact]
    public void A_lease_is_covered_exactly_when_each_of_its_keys_is_permitted()
    {
        for (var seed = 1; seed <= 3_000; seed++)
        {
            var random = new Random(seed);
            var ranges = CreateRandomRanges(random, out var permissions);
            var lease = new LeaseInfo(new(7), grantedSeconds: 60, remainingSeconds: 0);
            var keys = Keys.Where(_ => random.Next(4) == 0).ToList();
            keys.ForEach(key => lease.Attach(Text(key).ToByteArray()));
            Assert.True(
                keys.All(key => permissions.Exists(permission => Permits(permission, key))) == ranges.Covers(lease),
                $"seed {seed}: keys {string.Join(' ', keys)}, permissions {string.Join(' ', permissions)}"
            );
        }
    }

    static KeyRanges CreateRandomRanges(Random random, out List<RangePermission> permissions)
    {
        permissions =
        [
            .. Enumerable
                .Range(0, random.Next(6))
                .Select(_ => new RangePermission(
                    PermissionType.Read,
                    Text(Keys[random.Next(Keys.Length)]),
                    Text(Ends[random.Next(Ends.Length)])
                )),
        ];
        return KeyRanges.FromPermissions(permissions);
    }

    /// <summary>
    /// Returns the boundary keys in the range, where the result of a permission check could change. These are each test
    /// key, its immediate successors, and one key that sorts after all others.
    /// </summary>
    static IEnumerable<string> KeysOf(string key, string end) =>
        end.Length == 0
            ? [key]
            : Keys.SelectMany(each => new[] { each, each + "\0", each + "\x01" })
                .Append("zz")
                .Where(each =>
                    string.CompareOrdinal(each, key) >= 0 && (end == "\0" || string.CompareOrdinal(each, end) < 0)
                );

    static bool Permits(RangePermission permission, string key)
    {
        var (from, to) = (permission.Key.ToStringUtf8(), permission.RangeEnd.ToStringUtf8());
        if (to.Length == 0)
            return key == from;
        return string.CompareOrdinal(key, from) >= 0 && (to == "\0" || string.CompareOrdinal(key, to) < 0);
    }

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
