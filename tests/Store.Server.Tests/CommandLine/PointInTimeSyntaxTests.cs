using System.Globalization;
using Store.Client.Times;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the parser for the points in time that users type or paste. The user is in New York.</summary>
public sealed class PointInTimeSyntaxTests
{
    static readonly DateTimeOffset Now = Instant("2027-01-09T15:00:00Z");

    static readonly LocalZone NewYork = new(instant =>
        instant >= Instant("2026-03-08T07:00:00Z") && instant < Instant("2026-11-01T06:00:00Z")
            ? new ZoneOffset(TimeSpan.FromHours(-4), "EDT")
            : new ZoneOffset(TimeSpan.FromHours(-5), "EST")
    );

    static readonly LocalZone Unknown = new(_ => null, "no zone");

    [Theory]
    [InlineData("2027-01-09T13:41:17Z")]
    [InlineData("2027-01-09t13:41:17z")]
    [InlineData("2027-01-09T13:41:17.000000000Z")]
    [InlineData("2027-01-09T13:41:17,000999+00:00")]
    [InlineData("2027-01-09T14:41:17+01:00[Europe/Berlin]")]
    [InlineData("2027-01-09 13:41:17Z")]
    [InlineData("2027-01-09 13:41:17 UTC")]
    [InlineData("2027-01-09 13:41:17 +0000")]
    [InlineData("2027-01-09 13:41:17 +0000 UTC m=+0.001234")]
    [InlineData("2027-01-09 16:41:17 +0300 +03")]
    [InlineData("2027-01-09 21:41:17 +0800 CST")]
    [InlineData("2027-01-09 13:41:17+00")]
    [InlineData("2027-01-09 19:11:17+05:30")]
    [InlineData("2027-01-09 08:41:17 \u221205:00")]
    [InlineData("2027/01/09 13:41:17 UTC")]
    [InlineData("20270109T134117Z")]
    [InlineData("20270109T134117.000Z")]
    [InlineData("20270109T134117Z-1f2e3d4c")]
    [InlineData("Sat 2027-01-09 14:41:17 CET")]
    [InlineData("Sat, 09 Jan 2027 13:41:17 +0000")]
    [InlineData("Sat, 09 Jan 2027 13:41:17 GMT")]
    [InlineData("Sat Jan  9 13:41:17 UTC 2027")]
    [InlineData("Sat Jan  9 16:41:17 +03 2027")]
    [InlineData("Sat Jan  9 01:41:17 PM UTC 2027")]
    [InlineData("Sat 09 Jan 2027 01:41:17 PM UTC")]
    [InlineData("Sat Jan 9 14:41:17 2027 +0100")]
    [InlineData("Sat Jan 09 2027 14:41:17 GMT+0100 (Central European Standard Time)")]
    [InlineData("January 9, 2027 at 1:41:17\u202fPM UTC")]
    [InlineData("Jan 09 13:41:17 +0000")]
    [InlineData("13:41:17Z")]
    [InlineData("@1799502077")]
    [InlineData(" \"2027-01-09\u00a013:41:17\tUTC\",\r\n")]
    [InlineData("\u200e“2027-01-09T13:41:17Z”.")]
    [InlineData("[2027-01-09T13:41:17Z]")]
    public void A_time_with_a_zone_means_the_same_instant_in_every_local_zone(string text)
    {
        Assert.Equal(Instant("2027-01-09T13:41:17Z"), TimeOf(text, NewYork));
        Assert.Equal(Instant("2027-01-09T13:41:17Z"), TimeOf(text, Unknown));
        Assert.True(PointInTimeSyntax.Matches(text));
    }

    [Theory]
    [InlineData("2027-01-09T08:41", "2027-01-09T13:41:00Z")]
    [InlineData("2026-07-01 08:41:17.9999", "2026-07-01T12:41:17.999Z")]
    [InlineData("2027-01-09", "2027-01-09T05:00:00Z")]
    [InlineData("2027-01-09 UTC", "2027-01-09T00:00:00Z")]
    [InlineData("8:41", "2027-01-09T13:41:00Z")]
    [InlineData("12:05 AM", "2027-01-09T05:05:00Z")]
    [InlineData("10:01", "2027-01-08T15:01:00Z")]
    [InlineData("Jan 09 08:41:17", "2027-01-09T13:41:17Z")]
    [InlineData("dec 31 08:41:17", "2026-12-31T13:41:17Z")]
    [InlineData("2026-11-01 00:59:59", "2026-11-01T04:59:59Z")]
    [InlineData("2026-11-01 02:00:00", "2026-11-01T07:00:00Z")]
    [InlineData("2026-11-01 01:30 EDT", "2026-11-01T05:30:00Z")]
    [InlineData("2026-11-01 01:30 EST", "2026-11-01T06:30:00Z")]
    [InlineData("2026-03-08 03:00", "2026-03-08T07:00:00Z")]
    public void Missing_parts_are_those_of_the_local_zone_and_the_most_recent_date(string text, string expected) =>
        Assert.Equal(Instant(expected), TimeOf(text, NewYork));

    [Theory]
    [InlineData("25:61", "hour")]
    [InlineData("24:00", "hour")]
    [InlineData("13:41 PM", "hour")]
    [InlineData("10:61", "minute")]
    [InlineData("2026-12-31T23:59:60Z", "second")]
    [InlineData("2027-02-29", "day")]
    [InlineData("2027-13-01", "month")]
    [InlineData("0001-01-01T00:00:00Z", "year")]
    [InlineData("2027-01-09T13:41+15:00", "offset")]
    [InlineData("2027-01-09 13:41 +0100 UTC", "contradicts")]
    [InlineData("Fri Jan 9 13:41:17 UTC 2027", "Saturday")]
    [InlineData("2026-11-01 01:30", "2026-11-01T01:30:00-04:00 or 2026-11-01T01:30:00-05:00")]
    [InlineData("2026-03-08 02:30", "does not exist")]
    [InlineData("2027-01-09 13:41 CST", "one time zone")]
    [InlineData("2027-01-09 13:41 IST", "one time zone")]
    [InlineData("2026-07-01 13:41 EST", "does not use EST")]
    [InlineData("01/09/2027 13:41", "day and month")]
    [InlineData("9.1.27", "day and month")]
    [InlineData("0930", "revision or a time")]
    [InlineData("10.30", "expected")]
    [InlineData("-10m", "expected")]
    [InlineData("1M", "expected")]
    [InlineData("1 0m", "expected")]
    [InlineData("99999999999999999999", "expected")]
    [InlineData("", "expected")]
    [InlineData("\e[2J", @"\u001b")]
    public void An_invalid_or_ambiguous_time_is_rejected_with_the_cause(string text, string cause) =>
        Assert.Contains(
            cause,
            Assert.Throws<FormatException>(() => Parse(text, NewYork)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("13:41")]
    [InlineData("2027-01-09 13:41:17")]
    public void A_local_time_is_rejected_if_the_zone_is_unknown(string text) =>
        Assert.Contains(
            "no zone",
            Assert.Throws<FormatException>(() => Parse(text, Unknown)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("0s", 0)]
    [InlineData("10m", 600)]
    [InlineData("1.5h", 5_400)]
    [InlineData("1h30m", 5_400)]
    [InlineData("3d", 259_200)]
    [InlineData("1d2h", 93_600)]
    [InlineData("10 m", 600)]
    [InlineData("10\u00a0min\u00a0ago", 600)]
    [InlineData("2 days ago", 172_800)]
    public void An_age_is_left_to_the_members_clock(string text, long seconds) =>
        Assert.Equal(new() { AgeMs = seconds * 1_000 }, Parse(text, Unknown));

    [Theory]
    [InlineData(0)]
    [InlineData(20_270_109)]
    [InlineData(1_799_502_077)]
    public void A_number_is_always_a_revision(long number) =>
        Assert.Equal(new() { Revision = number }, Parse($" {number}\n", NewYork));

    [Fact]
    public void Every_printed_time_parses_back_to_its_instant()
    {
        foreach (var change in new[] { Instant("2026-03-08T07:00:00Z"), Instant("2026-11-01T06:00:00Z") })
        foreach (var zone in new[] { NewYork, Unknown })
            for (var minutes = -1_500; minutes <= 1_500; minutes += 10)
            {
                var (instant, now) = (change.AddMinutes(minutes), change.AddMinutes(20));
                var parsed = PointInTimeSyntax.Parse(zone.Format(instant, now), now, zone, out _);
                Assert.Equal(instant.ToUnixTimeMilliseconds(), parsed.TimeMs);
            }
    }

    static PointInTime Parse(string text, LocalZone zone) => PointInTimeSyntax.Parse(text, Now, zone, out _);

    static DateTimeOffset TimeOf(string text, LocalZone zone) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Parse(text, zone).TimeMs);

    static DateTimeOffset Instant(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}
