# Plots the series in this folder. Each file CHART.LINE has a minute and a value on each line.
set terminal svg size 1400,1950 font "sans,12" noenhanced background "white"
set output "soak.svg"
stats "memory.a" using 1 nooutput
set xrange [0:STATS_max]
set lmargin 10
set rmargin 48
set key outside right top Left reverse font ",9"
set multiplot layout 8,1

set title "actions, by minute"
unset ytics
plot [][0:1] "actions" using 1:(0.1):2 with labels left rotate offset 1,0 point pointtype 9 notitle

set ytics
set grid
charts = "memory descriptors threads tables indexes per-order p99"
array titles[7] = [ \
    "memory of each node, and of all sessions in PostgreSQL, in MiB", \
    "file descriptors", \
    "threads of each node, and sessions in PostgreSQL", \
    "tables that must level off, in MiB", \
    "their indexes that nodes rebuild, in MiB", \
    "tables that keep each order, in bytes for each order", \
    "99th percentile of requests with their retries, in ms"]
set yrange [0:*]
do for [i = 1:words(charts)] {
    chart = word(charts, i)
    set title titles[i]
    if (chart eq "p99") {
        set yrange [1:*]
        set logscale y
    }
    files = system("ls " . chart . ".* 2>/dev/null | xargs")
    # Before the first answer there is no latency.
    if (files eq "") { continue }
    # There are eight colours.
    plot for [n = 1:words(files)] word(files, n) with lines dashtype 1 + (n - 1) / 8 \
        title word(files, n)[strlen(chart) + 2:]
}
unset multiplot
