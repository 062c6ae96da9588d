// Zooming and panning of a picture inside a scrolling element.
import { type PointerEvent, useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react';
import { flushSync } from 'react-dom';
import type { Point } from './layout';

const MAX_SCALE = 2;
/** A map that would be unreadable as a whole starts at this size, and scrolls. */
const MIN_INITIAL_SCALE = 0.8;

/** A new `subject` resets the zoom, and scrolls to `focus`. */
export function useZoom(width: number, height: number, subject: string, focus: Point) {
  const frame = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState({ width, height });
  const [choice, setChoice] = useState<{ subject: string; scale: number }>();
  const chosen = choice?.subject === subject ? choice.scale : undefined;
  const fitting = Math.min(1, room.width / width, room.height / height);
  const initial = Math.max(MIN_INITIAL_SCALE, fitting);
  const scale = chosen ?? initial;

  useLayoutEffect(() => {
    const measure = () => {
      if (!frame.current) return;
      setRoom({
        width: frame.current.clientWidth - 1,
        height: parseFloat(getComputedStyle(frame.current).maxHeight) - 1,
      });
    };
    measure();
    window.addEventListener('resize', measure);
    return () => window.removeEventListener('resize', measure);
  }, []);

  const isZoomed = chosen !== undefined;
  useLayoutEffect(() => {
    const element = frame.current;
    if (isZoomed || !element) return;
    element.scrollTo(focus.x * initial - element.clientWidth / 2, focus.y * initial - element.clientHeight / 2);
  }, [subject, room, isZoomed, initial, focus.x, focus.y]);

  /** Keeps the point under the pointer in place, or else the center. */
  const zoomBy = useCallback(
    (factor: number, pointer?: { x: number; y: number }) => {
      const element = frame.current;
      const picture = element?.firstElementChild;
      if (!element || !picture) return;
      const bounds = element.getBoundingClientRect();
      const { x, y } = pointer ?? { x: bounds.x + bounds.width / 2, y: bounds.y + bounds.height / 2 };
      const before = picture.getBoundingClientRect();
      const next = Math.min(MAX_SCALE, Math.max(fitting / 2, (before.width / width) * factor));
      flushSync(() => setChoice({ subject, scale: next }));
      const after = picture.getBoundingClientRect();
      const growth = after.width / before.width;
      element.scrollBy(after.x + (x - before.x) * growth - x, after.y + (y - before.y) * growth - y);
    },
    [fitting, width, subject],
  );

  // React's own wheel listener is passive, and could not keep the browser from zooming the page.
  useEffect(() => {
    const element = frame.current;
    const onWheel = (event: WheelEvent) => {
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      zoomBy(Math.exp(-event.deltaY / 400), event);
    };
    element?.addEventListener('wheel', onWheel, { passive: false });
    return () => element?.removeEventListener('wheel', onWheel);
  }, [zoomBy]);

  const pan = ({ buttons, pointerType, movementX, movementY }: PointerEvent) => {
    if (buttons === 1 && pointerType === 'mouse') frame.current?.scrollBy(-movementX, -movementY);
  };
  return { frame, scale, zoomBy, reset: () => setChoice(undefined), pan };
}
