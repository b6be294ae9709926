/// The colours of charts in light and dark mode.
///
/// Any two of the seven series colours can be distinguished with each kind of colour blindness,
/// and each has a contrast of at least 3 : 1 to the background.
package enum ChartStyle {
  package static let css = """
    :root {
      color-scheme: light dark; --paper: #fff; --ground: #f5f6f8; --ink: #1b2027;
      --soft: #59636f; --rule: #e2e5ea; --axis: #9aa3ae; --s0: #2a2f9a; --s1: #f36717;
      --s2: #2ba287; --s3: #a668e8; --s4: #741841; --s5: #0c6e88; --s6: #765814; --q0: #e8ecf8;
      --q1: #c9d2f0; --q2: #a6b4e5; --q3: #8192d7; --q4: #5d6ec5; --q5: #4049ae; --q6: #262a86;
      --v0: #d9520c; --v1: #ee8a55; --v2: #f6c3a5; --v3: #e6e3e1; --v4: #b3bde6; --v5: #7584cf;
      --v6: #3a41ab; --on: #fff; --under: #1b2027; --alarm: #b3261e;
    }
    @media (prefers-color-scheme: dark) {
      :root {
        --paper: #171b21; --ground: #0f1216; --ink: #e8ebef; --soft: #a0a9b5; --rule: #2b313a;
        --axis: #66707d; --s0: #5e71ef; --s1: #f68c11; --s2: #5dc19b; --s3: #c697fe;
        --s4: #a86a8b; --s5: #8fe7fd; --s6: #fedb72; --q0: #232a45; --q1: #2e3966; --q2: #3c4b8a;
        --q3: #5063b0; --q4: #6d81d2; --q5: #95a6ea; --q6: #c8d2fb; --v0: #f58a3c; --v1: #c06a33;
        --v2: #7b4a2c; --v3: #3a3d44; --v4: #3f4a80; --v5: #5a6cc0; --v6: #8c9df5; --on: #0f1216;
        --under: #e8ebef; --alarm: #ff8a80;
      }
    }
    figure {
      margin: 0; padding: 1rem 1.1rem .8rem; background: var(--paper);
      border: 1px solid var(--rule); border-radius: 10px; min-width: 0;
    }
    figure.wide { grid-column: 1/-1 }
    figcaption h3 { margin: 0 0 .2rem; font-size: 1rem }
    figcaption p { margin: 0 0 .5rem; color: var(--soft); font-size: .875rem }
    .plot { overflow-x: auto }
    .plot svg { display: block; width: 100%; height: auto }
    .wide .plot svg:not([data-network]) { min-width: 46rem }
    .key {
      list-style: none; display: flex; flex-wrap: wrap; gap: .15rem 1rem; margin: .2rem 0 .6rem;
      padding: 0; font-size: .8125rem; color: var(--soft);
    }
    .key li { display: flex; align-items: center; gap: .4rem }
    .key svg { height: 14px; flex: none }
    svg text { font: 12px system-ui,sans-serif; fill: var(--soft) }
    svg .title { font-weight: 600 }
    svg .strong { font-weight: 600; fill: var(--ink) }
    svg .halo { paint-order: stroke; stroke: var(--paper); stroke-width: 3px }
    .grid { stroke: var(--rule) }
    .axis { stroke: var(--axis) }
    .limit { stroke: var(--ink); stroke-dasharray: 5 4; opacity: .75 }
    .line { fill: none; stroke: currentColor; stroke-width: 2; stroke-linejoin: round }
    .thin { stroke-width: 1.3 }
    .dashed { stroke-dasharray: 7 4 }
    .d1 { stroke-dasharray: 8 4 }
    .d2 { stroke-dasharray: 3 3 }
    .d3 { stroke-dasharray: 11 4 2 4 }
    .d4 { stroke-dasharray: 5 6 }
    .lost { stroke-dasharray: 2 3 }
    .fill { fill: currentColor }
    .whisker { stroke: currentColor; stroke-width: 1.5; opacity: .55 }
    .area { fill: currentColor; opacity: .22 }
    .s0 { color: var(--s0) }
    .s1 { color: var(--s1) }
    .s2 { color: var(--s2) }
    .s3 { color: var(--s3) }
    .s4 { color: var(--s4) }
    .s5 { color: var(--s5) }
    .s6 { color: var(--s6) }
    .q0 { fill: var(--q0) }
    .q1 { fill: var(--q1) }
    .q2 { fill: var(--q2) }
    .q3 { fill: var(--q3) }
    .q4 { fill: var(--q4) }
    .q5 { fill: var(--q5) }
    .q6 { fill: var(--q6) }
    .v0 { fill: var(--v0) }
    .v1 { fill: var(--v1) }
    .v2 { fill: var(--v2) }
    .v3 { fill: var(--v3) }
    .v4 { fill: var(--v4) }
    .v5 { fill: var(--v5) }
    .v6 { fill: var(--v6) }
    svg text.on { fill: var(--under) }
    svg text.q4, svg text.q5, svg text.q6, svg text.v0, svg text.v5, svg text.v6 {
      fill: var(--on);
    }
    .link { fill: none; stroke: var(--axis); opacity: .35 }
    .link.cut { opacity: .1 }
    .part { stroke: var(--paper); stroke-width: 1 }
    .mark { fill: var(--ink) }
    .p0 { fill: var(--s0) }
    .p1 { fill: var(--s1) }
    .p2 { fill: var(--s2) }
    .p3 { fill: var(--s3) }
    .p4 { fill: var(--s5) }
    .p5 { fill: var(--soft) }
    .off { fill: var(--paper); stroke: var(--axis) }
    .moment {
      display: flex; align-items: center; gap: .8rem; margin: .2rem 0 .4rem; font-size: .875rem;
    }
    .moment input { flex: 1; accent-color: var(--s0) }
    .moment output { min-width: 9rem }
    .tip {
      position: fixed; z-index: 9; pointer-events: none; background: var(--ink);
      color: var(--paper); border-radius: 5px; padding: .2rem .5rem; font-size: .8125rem;
    }

    """
}
