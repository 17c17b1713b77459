using Store.Node.Maintenance;
using Store.State.Mvcc;
using Xunit;

namespace Store.Server.Tests;

public class RevisionSamplesTests
{
    [Theory]
    [InlineData(60, 6)]
    [InlineData(300, 6)]
    [InlineData(5, 0.5)]
    public void The_sampling_interval_is_a_tenth_of_the_period_and_at_most_six_minutes(
        int periodMinutes,
        double intervalMinutes
    ) =>
        Assert.Equal(
            TimeSpan.FromMinutes(intervalMinutes),
            new RevisionSamples(TimeSpan.FromMinutes(periodMinutes)).Interval
        );

    [Theory]
    [InlineData(60, 10)]
    [InlineData(300, 50)]
    public void Only_revisions_that_are_at_least_one_period_old_can_be_compacted(
        int periodMinutes,
        int samplesPerPeriod
    )
    {
        var samples = new RevisionSamples(TimeSpan.FromMinutes(periodMinutes));
        for (var i = 1; i <= samplesPerPeriod; i++)
            Assert.Equal(Revision.None, samples.Add(new(i)));
        Assert.Equal(new Revision(1), samples.Add(new(1000)));
        Assert.Equal(new Revision(2), samples.Add(new(1001)));
    }

    [Fact]
    public void Compactions_run_an_hour_apart_and_retain_the_revisions_written_since_the_previous_one()
    {
        var samples = new RevisionSamples(TimeSpan.FromHours(1));
        for (var i = 0; i < 10; i++)
            samples.Add(new(i));
        Assert.Equal(new Revision(0), samples.Add(new(10)));
        samples.Compacted();
        for (var i = 11; i < 20; i++)
            Assert.Equal(Revision.None, samples.Add(new(i)));
        Assert.Equal(new Revision(10), samples.Add(new(20)));
    }
}
