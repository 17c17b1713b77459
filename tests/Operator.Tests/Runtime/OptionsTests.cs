using Operator.Controller.Startup;
using Xunit;

namespace Operator.Tests;

public sealed class OptionsTests
{
    [Fact]
    public void Flags_are_parsed()
    {
        var (options, error) = Parse(
            "--default-image=a/b:1",
            "--watch-namespaces=x, y",
            "--leader-elect=false",
            "--workers=2"
        );
        Assert.Null(error);
        Assert.Equal(["x", "y"], options!.WatchNamespaces);
        Assert.Equal(("a/b:1", false, 2), (options.DefaultImage, options.LeaderElect, options.Workers));
    }

    [Fact]
    public void A_value_may_be_empty_and_the_last_of_a_repeated_flag_wins()
    {
        var (options, error) = Parse(
            "--default-image=a",
            "--allowed-issuers=",
            "--workers=2",
            "--leader-elect=true",
            "--default-image=b",
            "--workers=3",
            "--leader-elect=false"
        );
        Assert.Null(error);
        Assert.Equal(("b", 3, false), (options!.DefaultImage, options.Workers, options.LeaderElect));
        Assert.Null(options.Platform.Issuers);
    }

    [Theory]
    [InlineData("--default-image is required")]
    [InlineData("--worker=2", "--default-image=a", "--worker=2")]
    [InlineData("\"none\" for --workers", "--default-image=a", "--workers=none")]
    [InlineData("between 1 and 64", "--default-image=a", "--workers=65")]
    [InlineData("maybe", "--default-image=a", "--leader-elect=maybe")]
    public void An_invalid_flag_produces_a_single_line_error(string expected, params string[] args)
    {
        var (options, error) = Parse(args);
        Assert.Null(options);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error!);
    }

    static (OperatorOptions? Options, string? Error) Parse(params string[] args) =>
        OperatorFlags.Parse(args, _ => null);
}
