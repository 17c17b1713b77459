using Google.Protobuf;
using Store.Cli.LocalConsole;
using Xunit;

namespace Store.Server.Tests;

public sealed class DeletionScopeTests
{
    [Theory]
    [InlineData("\0", "\0", "/shop/items/", "/shop/items/", "/shop/items0", false)]
    [InlineData("\0", "\0", "/", "/", "0", true)]
    [InlineData("\0", "\0", "", "\0", "\0", true)]
    [InlineData("/shop/", "/shop0", "/shop/", "/shop/", "/shop0", true)]
    [InlineData("/shop/it", "/shop/iu", "/shop/", "/shop/it", "/shop/iu", true)]
    [InlineData("/shop/it", "/shop/iu", "/shop/items/", "/shop/items/", "/shop/items0", false)]
    [InlineData("/a/x", "/b/m", "/b/", "/b/", "/b/m", false)]
    public void A_deletion_is_selected_by_its_period_and_its_directory_within_the_searched_range(
        string searchedKey,
        string searchedEnd,
        string directory,
        string key,
        string end,
        bool isShallow
    )
    {
        var selected = DeletionScope.Select(
            new()
            {
                Key = ByteString.CopyFromUtf8(searchedKey),
                RangeEnd = ByteString.CopyFromUtf8(searchedEnd),
                Group = new()
                {
                    Prefix = ByteString.CopyFromUtf8(directory),
                    Counts = new() { Deleted = 2 },
                    RestoreRevision = 7,
                    LastRevision = 9,
                },
            }
        );
        Assert.Equal((key, end), (selected.Key.ToStringUtf8(), selected.RangeEnd.ToStringUtf8()));
        Assert.Equal((7L, 9L, isShallow), (selected.AtRevision, selected.UntilRevision, selected.Shallow));
    }
}
